/** Tests that a refusal names a way on, that this way works, and that it costs no more than the line asked for. */
import { crc32 } from 'node:zlib';
import type { NextCommand } from '../../../src/core/next.ts';
import type { Random } from '../../../src/core/random.ts';
import type { Finding } from '../../../src/index.ts';
import { Scene } from '../repeats/scene.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulate, type WorldOptions } from '../world/world.ts';
import { type Line, lines, type State, states, usualLayout } from './states.ts';

export interface Case {
  readonly state: keyof typeof states;
  readonly line: keyof typeof lines;
}

export const kinds = Object.keys(states).flatMap((state) =>
  Object.keys(lines).map((line) => ({ state, line }) as Case),
);

export const nameOf = ({ state, line }: Case): string => `${state}, ${line}`;

export function caseNamed(name: string): Case {
  const found = kinds.find((kind) => nameOf(kind) === name);
  if (found === undefined) throw new Error(`There is no case "${name}".`);
  return found;
}

/** Each kind is one case, so only its first moment exists. */
export function drawCase(kind: Case, moment: string, _: Random): Case & { readonly isRepeat: boolean } {
  return { ...kind, isRepeat: moment !== '1' };
}

interface Answer {
  readonly code: number | null;
  readonly text: string;
  /** The commands that are no alternatives. */
  readonly commands: readonly (readonly string[])[];
}

const maxRounds = 3;
const looking = ['nodes', 'info', 'slots'];

/** True if the line contradicts itself or is done already, so that only the operator knows what was meant. */
const isMistake = (text: string): boolean =>
  /is already in this cluster\. To list|Name the replica first/.test(text);

/** Returns what is wrong with the advice. */
export function tryCase(given: Case & { readonly isRepeat?: boolean }, options?: WorldOptions) {
  if (given.isRepeat) return Promise.resolve(undefined);
  const [state, line]: [State, Line] = [states[given.state], lines[given.line]];
  const work = async (scene: Scene): Promise<string[]> => {
    const x = scene.node(state.x);
    const before = await standing(scene);
    const slots = scene.node(3).core.state.myself.slots.size;
    await state.cause?.(scene, x);
    await scene.world.sleep(2000);
    const members = scene.cluster.members;
    const words = line.words.replace(
      /\{(.)\}/g,
      (_, at) => (at === 'x' ? x : scene.node(Number(at))).address,
    );
    const final = state.final?.[given.line];
    const told: string[] = [];
    for (let round = 0; ; round++) {
      const answer = await run(scene, [...words.split(' '), ...(given.line === 'wait' ? [] : ['--dry-run'])]);
      if (
        answer.code === 0 ||
        (!(state.mustAdvise && round === 0) && final?.test(answer.text)) ||
        isMistake(answer.text)
      )
        return [];
      const fault = (kind: string): string[] => [`${kind} after [${told.join(' | ')}]: ${answer.text}`];
      if (round === maxRounds) return fault('no end');
      const done = await follow(scene, answer, words);
      if (done.length === 0) return fault('dead end');
      told.push(...done);
      await scene.world.sleep(5000);
      await scene.cluster.untilWell();
      const harm = await harmTo(scene, { ...before, members }, line, x);
      if (harm !== undefined) return fault(harm);
      if (line.holds?.(scene, x, slots)) return [];
    }
  };
  return simulate(
    crc32(nameOf(given)),
    async (world) => {
      await using scene = await Scene.start(
        world,
        { layout: state.layout ?? usualLayout, words: '{8}' },
        'valkey-8.1',
      );
      return await work(scene);
    },
    options,
  );
}

async function standing(scene: Scene) {
  const owners = scene.cluster.owners;
  const keys = owners.reduce((sum, { parts }) => sum + (parts.databases[0]?.size ?? 0), 0);
  return { keys, shards: owners.length, members: scene.cluster.members };
}

async function harmTo(scene: Scene, before: Awaited<ReturnType<typeof standing>>, line: Line, x: Server) {
  const now = await standing(scene);
  const isAlone = !before.members.includes(scene.node(7));
  const mayLoseShard = line.removes === 'shard' || (line.removes === 'node' && isAlone);
  // The keys of a master that is still down are in its files.
  if (scene.cluster.whyNotWhole !== undefined) return undefined;
  if (now.keys < before.keys) return `${before.keys - now.keys} keys are lost`;
  if (now.shards < before.shards - Number(mayLoseShard)) return 'a shard is lost';
  const mayLeave = { node: [x], shard: [scene.node(3), scene.node(7)], none: [] as Server[] }[
    line.removes ?? 'none'
  ];
  const left = before.members.find((node) => !now.members.includes(node) && !mayLeave.includes(node));
  return left && `${left.address} has left`;
}

async function run(scene: Scene, words: readonly string[]): Promise<Answer> {
  const changes = !['check', 'wait'].includes(words[0] ?? '');
  const line = [...words.filter((word) => word !== '--yes'), '--json', ...(changes ? ['--yes'] : [])];
  const { code, stdout } = await startTrib(scene.world, line).exited;
  const { error, findings = [] } = JSON.parse(stdout) as {
    error?: { message: string; hint?: string; next: NextCommand[] };
    findings?: Finding[];
  };
  if (error !== undefined) {
    const commands = error.next.filter(({ alternative }) => !alternative).map(({ command }) => command);
    return { code, text: `${error.message} ${error.hint ?? ''}`.replaceAll('\n', ' '), commands };
  }
  const errors = findings.filter(({ severity }) => severity === 'error');
  const steps = errors.flatMap(({ remedies = [] }) => remedies).filter(({ alternative }) => !alternative);
  return {
    code,
    text: steps.map(({ text }) => text).join(' '),
    commands: steps.flatMap(({ command }) => (command === undefined ? [] : [command.split(' ')])),
  };
}

/** Takes the first way, as an operator would. Returns what was done. */
async function follow(scene: Scene, { text, commands }: Answer, typed: string): Promise<string[]> {
  const done: string[] = [];
  const down = scene.cluster.all.filter(({ isUp }) => !isUp);
  for (const [program, ...words] of commands) {
    if (program !== 'trib' || looking.includes(words[0] ?? '') || /[A-Z]{4}/.test(words.join(' '))) continue;
    const answer = await run(
      scene,
      words.filter((word) => word !== '--dry-run'),
    );
    done.push(`${words.join(' ')} (${answer.code})`);
    if (words[0] === 'check')
      done.push(
        ...(await follow(
          scene,
          { ...answer, commands: answer.commands.filter(([, name]) => name !== 'check') },
          typed,
        )),
      );
  }
  if (down.length > 0 && /\b[Ss]tart (?!over)|Is the node running|Is the host up/.test(text)) {
    for (const node of down) await node.boot();
    done.push('start');
  }
  const master = /Its master is \w+ \((.*?)\)/.exec(text)?.[1];
  if (done.length > 0 || master === undefined) return done;
  // The message begins with the replica that the operator has named.
  const corrected = typed.replace(text.split(' ')[0] ?? '', master);
  return [`${corrected} (${(await run(scene, corrected.split(' '))).code})`];
}
