/** Runs `trib check` and the command lines that it advises: as a program, or through the library on a manual clock. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { findNode } from '../../src/cluster/find-node.ts';
import { type Clock, systemClock } from '../../src/core/clock.ts';
import { messageOf } from '../../src/core/errors.ts';
import {
  check,
  defaultMoveOptions,
  delNode,
  type Finding,
  failover,
  fix,
  type OperationOptions,
  type TribEvent,
  wait,
} from '../../src/index.ts';
import { parseEndpoints } from '../../src/protocol/text/addresses.ts';
import { trib } from '../helpers/programs/run.ts';
import { injectedError, type Scene } from './scene.ts';

export interface Advisor {
  /** Undefined if no seed answers. */
  check(scene: Scene, seeds: string): Promise<readonly Finding[] | undefined>;
  /** `words`: without "trib". Returns the error, if any. */
  run(scene: Scene, words: readonly string[]): Promise<string | undefined>;
}

export const programAdvisor: Advisor = {
  check: async (_, seeds) => JSON.parse((await trib(['check', seeds, '--json'])).stdout).findings,
  async run(_, words) {
    const consent = words[0] === 'wait' ? [] : ['--yes'];
    const { code, stderr } = await trib([...words, ...consent], { timeoutMs: 200_000 });
    // Exit code 1 without an error: other problems are left.
    return code === 0 || (code === 1 && stderr === '') ? undefined : `exit code ${code}: ${stderr}`;
  },
};

const operations = { check, delNode, failover, fix, wait };

export function libraryAdvisor(library = operations): Advisor {
  return {
    async check(scene, seeds) {
      let findings: readonly Finding[] | undefined;
      const clock = hastyClock(async () => {});
      try {
        for await (const event of library.check({ seeds: parseEndpoints([seeds]), clock }))
          if (event.type === 'checked') findings = event.findings;
      } catch (error) {
        scene.log.push(`  check: ${messageOf(error)}`);
      }
      return findings;
    },
    async run(scene, words) {
      const clock = hastyClock((ms) => scene.pass(ms));
      const failing = scene.failingCommand;
      const healthy = scene.running.filter((node) => !scene.loading.has(node));
      // The preflight has probed the commands by now.
      const savePlan = async (): Promise<undefined> => {
        scene.failingCommand = undefined;
        if (failing !== undefined) for (const node of healthy) node.failNext(failing, injectedError);
      };
      try {
        for await (const _ of begin(library, words, { clock, savePlan, joinTimeoutMs: 20_000 }))
          scene.cluster.clearEvents();
        return undefined;
      } catch (error) {
        return messageOf(error);
      } finally {
        if (failing !== undefined) for (const node of healthy) node.heal();
      }
    },
  };
}

function begin(
  library: typeof operations,
  words: readonly string[],
  given: OperationOptions,
): AsyncGenerator<TribEvent> {
  const [name, seeds = '', node = ''] = words;
  const has = (word: string): boolean => words.includes(word);
  const options = { ...given, seeds: parseEndpoints([seeds]), allowDataLoss: has('--allow-data-loss') };
  switch (name) {
    case 'fix':
      return library.fix({
        ...options,
        withUnreachable: has('--fix-with-unreachable-masters'),
        searchOwners: has('--search-multiple-owners'),
      });
    case 'failover': {
      const way = has('--takeover') ? 'takeover' : has('--force') ? 'force' : 'manual';
      return library.failover({
        ...options,
        request: (topology) => ({ replicaId: findNode(topology, node).id, way }),
      });
    }
    case 'del-node':
      return library.delNode({
        ...options,
        request: (topology) => ({
          nodeId: findNode(topology, node).id,
          drain: false,
          options: defaultMoveOptions,
        }),
      });
    case 'wait':
      return library.wait({
        ...options,
        for: [has('replicas') ? 'replicas' : has('converged') ? 'converged' : 'ok'],
        timeoutMs: 20_000,
      });
    default:
      throw new Error(`The search cannot run trib ${words.join(' ')}`);
  }
}

/** Longer timers are timeouts of replies. */
const maxPauseMs = 500;

/** A clock whose time passes only while trib pauses, and then at once, for the cluster too. */
function hastyClock(pass: (ms: number) => Promise<void>): Clock {
  let nowMs = 0;
  let queue = Promise.resolve();
  return {
    ...systemClock,
    monotonicMs: () => nowMs,
    after(delayMs, fn) {
      if (delayMs > maxPauseMs) return systemClock.after(delayMs, fn);
      // Polls cost most of the processor time, so they become rarer during a long wait.
      const dueMs = nowMs + Math.max(delayMs, Math.min(1000, 99 + nowMs / 3));
      let isCancelled = false;
      queue = queue.then(async () => {
        // A reply that is on its way cancels its timeout.
        for (let turn = 0; turn < 4; turn++) await nextTurn();
        if (isCancelled) return;
        if (dueMs > nowMs) await pass(Math.ceil(dueMs - nowMs));
        nowMs = Math.max(nowMs, dueMs);
        if (!isCancelled) fn();
      });
      return {
        cancel: () => {
          isCancelled = true;
        },
      };
    },
  };
}
