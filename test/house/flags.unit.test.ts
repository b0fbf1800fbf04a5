/**
 * Verifies that every flag in the help reaches the operation of its command, because an ignored one is dangerous:
 * `trib up --pass` once created a cluster without a password. Runs each command with and without each flag, with its
 * operation replaced by a recorder, and compares what the operation was given.
 */

import { readdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { inspect } from 'node:util';
import type { Command } from '@oclif/core/command';
import { Config } from '@oclif/core/config';
import { boolean } from '@oclif/core/flags';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { Document } from 'yaml';
import { lineWithAccess } from '../../src/cli/access/advised-access.ts';
import * as passCommand from '../../src/cli/access/pass-command.ts';
import * as planStore from '../../src/cli/files/plan-store.ts';
import { commandOptions } from '../../src/cli/oclif-config.ts';
import * as profiles from '../../src/cli/profiles/file.ts';
import * as local from '../../src/cli/profiles/local.ts';
import * as askPassword from '../../src/cli/questions/ask-password.ts';
import { SavedPlans } from '../../src/cli/runs/saved-plans.ts';
import * as sessions from '../../src/cli/session.ts';
import * as tls from '../../src/client/tls.ts';
import { advice } from '../../src/core/advice.ts';
import { TribError } from '../../src/core/errors.ts';
import * as down from '../../src/local/down.ts';
import * as status from '../../src/local/status.ts';
import { commands } from '../../src/operations/index.ts';
import { Reshard } from '../../src/operations/reshard/command.ts';
import * as candidates from '../../src/operations/resume/candidates.ts';
import * as up from '../../src/operations/up/foreground.ts';
import { defaultMoveOptions, PLAN_VERSION, type Plan } from '../../src/plan/plan.ts';
import { serialisePlan } from '../../src/plan/plan-file.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { clusterOf, threeMasters } from '../helpers/fakes/views.ts';
import { src } from './folders.ts';

const dir = tempDir();
const [pem, planFile, layoutFile] = ['any.pem', 'plan.json', 'layout.yaml'].map((name) => join(dir, name));
const topology = clusterOf(threeMasters);
const { seed } = topology;
const plan: Plan = {
  version: PLAN_VERSION,
  operation: 'restart',
  seed,
  options: defaultMoveOptions,
  steps: [],
};

/** Command lines of each command; by default an address. A flag must matter in one of them. */
const lines: Readonly<Record<string, readonly string[]>> = {
  acl: ['sync a:1 --from b:2'],
  'add-node': ['a:1 b:2'],
  apply: [`${planFile} --exec true`, `${planFile}`, `${layoutFile}`],
  backup: ['a:1 dir'],
  call: ['a:1 ping'],
  check: ['a:1', '@local'],
  config: ['set a:1 hz 20'],
  create: ['a:1 a:2 a:3'],
  'del-node': ['a:1 b:2'],
  diff: [`${layoutFile}`],
  down: [''],
  drain: ['a:1 b:2'],
  failover: ['a:1 b:2', 'a:1'],
  import: ['a:1 --from b:2'],
  info: ['a:1', '@local'],
  keys: ['a:1', 'a:1 --by-prefix', 'a:1 --hottest 3'],
  locate: ['a:1 key'],
  nodes: ['a:1', '@local'],
  profile: ['add prod a:1'],
  rebalance: ['a:1', 'a:1 --by cpu'],
  'replace-node': ['a:1 b:2 c:3'],
  replicate: ['a:1 b:2 c:3'],
  reshard: ['a:1 --from all --to b:2 --slots 1', 'a:1 --to b:2 --range 1'],
  restart: ['a:1 --exec true', 'a:1 --dry-run'],
  restore: ['dir a:1'],
  resume: ['a:1', 'a:1 --exec true'],
  scale: ['a:1 --add b:2', 'a:1 --remove b:2'],
  'set-timeout': ['a:1 5000'],
  slots: ['a:1', '@local'],
  status: [''],
  sync: ['a:1 --from b:2'],
  up: ['', `--dir ${dir}`, `--tls --cert ${planFile} --key ${planFile} --cacert ${planFile}`],
  verify: ['a:1 --from b:2', 'a:1 --from dir'],
  watch: ['a:1', 'a:1 --json', '@local'],
};

/** Values for flags, by their names or else by their placeholders in the help. */
const values: Readonly<Record<string, string>> = {
  engine: 'valkey-server',
  weight: 'a:1=2',
  set: 'hz=20',
  config: join(dir, 'redis.conf'),
  bind: '::1',
  announce: 'redis',
  SLOTS: '7',
  'range-file': join(dir, 'slots'),
  zones: `${layoutFile}`,
  URL: 'socks5://a:1080',
  FILE: `${pem}`,
  DIR: dir,
  'HOST:PORT': 'c:3',
  'HOST:PORT|DIR': 'c:3',
  MS: '777',
  'pass-command': 'print-password',
  'from-pass-command': 'print-password',
};

/** Flags that do not reach the operation. Those without a comment are only accepted for compatibility. */
const ignoredOnPurpose = [
  // It only changes the output; operations/metrics.servers.test.ts tests that.
  'check --prometheus',
  // It only matters without a plan; cli/usage/scripts.test.ts tests that.
  'resume --if-exists',
  'rebalance --auto-weights',
];

let config: Config;
let record: unknown[] = [];
const nothing = async (): Promise<undefined> => undefined;

/** Records the arguments of a function in place of calling it. */
function intercept(module: object, name: string, result: (...args: never[]) => unknown = () => []): void {
  vi.spyOn(module as Record<string, (...args: never[]) => unknown>, name).mockImplementation((...args) => {
    record.push({ [name]: args });
    return result(...args);
  });
}

/** Asks the functions among the options, as the operation would. */
async function* askingOperation(options: Record<string, unknown>): AsyncGenerator<never, void> {
  for (const name of ['request', 'ofGroup', 'savePlan']) {
    const ask = options[name];
    if (typeof ask !== 'function') continue;
    const answer = async () => ask(name === 'savePlan' ? plan : topology, async (word: string) => word);
    record.push(await answer().catch(() => 'refused'));
  }
  yield* [];
}

beforeAll(async () => {
  // --sort goes to the report, not to the survey.
  intercept(await import('../../src/operations/nodes/lines.ts'), 'reportBy');
  intercept(await import('../../src/operations/info/lines.ts'), 'reportBy');
  writeFileSync(`${pem}`, 'pem');
  writeFileSync(join(dir, 'slots'), '7');
  writeFileSync(join(dir, 'redis.conf'), 'hz 20');
  writeFileSync(`${planFile}`, serialisePlan(plan));
  writeFileSync(
    `${layoutFile}`,
    'nodes:\n  - address: a:1\n    zone: a\n  - address: a:2\n  - address: a:3\n',
  );
  for (const file of readdirSync(join(src, 'operations'), { recursive: true, encoding: 'utf8' })) {
    if (basename(file) !== 'run.ts') continue;
    const module: object = await import(join(src, 'operations', file));
    for (const [name, value] of Object.entries(module))
      if (typeof value === 'function') intercept(module, name, askingOperation);
  }
  intercept(up, 'startAndShow');
  intercept(passCommand, 'credentialsByCommand', () => ({ password: 'printed' }));
  vi.spyOn(profiles, 'changeProfiles').mockImplementation(async (change) => {
    const document = new Document({ profiles: {} });
    change(document, []);
    record.push(document.toString());
    // Without --replace, a profile of that name is refused.
    const again = async () => change(document, ['prod']);
    record.push(await again().catch(() => 'refused'));
  });
  intercept(down, 'down', nothing);
  intercept(local, 'localProfile', () => ({ name: 'local', addresses: [seed], settings: {} }));
  intercept(status, 'status', nothing);
  intercept(planStore, 'writePlan');
  intercept(SavedPlans.prototype, 'keep', () => ({ file: '' }));
  intercept(SavedPlans.prototype, 'forget');
  vi.spyOn(candidates, 'ofCluster').mockResolvedValue([{ file: '', plan }]);
  vi.spyOn(askPassword, 'askPassword').mockResolvedValue('asked');
  vi.spyOn(tls, 'holdsCertificate').mockReturnValue(true);
  vi.spyOn(tls, 'tlsSettings').mockImplementation((given) => given as never);
  const { processSession } = sessions;
  vi.spyOn(sessions, 'processSession').mockImplementation((output, access) => {
    record.push(output);
    const write = (): number => record.push('output');
    return {
      ...processSession(output, access),
      canAsk: true,
      write,
      writeError: write,
      print: write,
      printError: write,
    };
  });
  config = await Config.load(await commandOptions(join(src, '..')));
});

afterAll(() => {
  vi.restoreAllMocks();
  process.exitCode = 0;
});

/** Undefined if the command line is refused. */
async function effectOf(command: Command.Class, words: readonly string[]): Promise<string | undefined> {
  record = [];
  try {
    const runnable: Command = Reflect.construct(command, [[...words], config]);
    await runnable.run();
  } catch (error) {
    // Other errors come from what the recorders return.
    if (error instanceof TribError ? error.code === 'usage' : 'oclif' in Object(error)) return undefined;
  }
  // Two runs differ in their signals and timers.
  const plain = (key: string, value: unknown): unknown => {
    if (['signal', 'pace', 'insisted', 'startMs'].includes(key)) return undefined;
    return typeof value === 'function' || value instanceof Map ? inspect(value) : value;
  };
  return record.length === 0 ? undefined : JSON.stringify(record, plain);
}

function wordsFor(name: string, flag: Command.Flag.Any): string[] {
  if (flag.type === 'boolean') return [flag.allowNo ? `--no-${name}` : `--${name}`];
  const other = flag.options?.find((option) => option !== String(flag.default));
  return [`--${name}`, other ?? values[name] ?? values[String(flag.helpValue)] ?? '7'];
}

/** What other flags need beside them. */
function companionsOf(name: string, { dependsOn = [] }: Command.Flag.Any): string[][] {
  const prefix = name.startsWith('from-') ? '--from-' : '--';
  const identity = [`${prefix}tls`, `${prefix}cert`, `${layoutFile}`, `${prefix}key`, `${layoutFile}`];
  const needed = dependsOn.flatMap((other) => (other === 'dir' ? ['--dir', dir] : [`--${other}`]));
  return [needed, [`${prefix}pass`, 'secret'], [`${prefix}tls`], identity];
}

/** Most flags of a command are compared with the same command line. */
const plainEffects = new Map<string, string | undefined>();

async function matters(command: Command.Class, line: string, name: string, flag: Command.Flag.Any) {
  for (const companions of companionsOf(name, flag)) {
    const without = [...companions, ...line.split(' ').filter(Boolean)];
    const at = without.indexOf(`--${name}`);
    const given = wordsFor(name, flag);
    // These flags take the place of the nodes.
    const others = ['failed', 'spread'].includes(name)
      ? without.filter((word) => !['b:2', 'c:3'].includes(word))
      : without;
    const withFlag = at < 0 ? [...given, ...others] : without.toSpliced(at, given.length, ...given);
    const key = without.join(' ');
    if (!plainEffects.has(key)) plainEffects.set(key, await effectOf(command, without));
    const before = plainEffects.get(key);
    if (before !== undefined && before !== ((await effectOf(command, withFlag)) ?? before)) return true;
  }
  return false;
}

async function ignoredFlags(name: string, command: Command.Class): Promise<string[]> {
  const ignored: string[] = [];
  plainEffects.clear();
  for (const [flagName, flag] of Object.entries({ ...command.baseFlags, ...command.flags })) {
    let isUsed = flag.hidden === true || ignoredOnPurpose.includes(`${name} --${flagName}`);
    for (const line of lines[name] ?? ['a:1']) isUsed ||= await matters(command, line, flagName, flag);
    if (!isUsed) ignored.push(`${name} --${flagName}`);
  }
  return ignored;
}

describe('flags of commands', () => {
  it.each(Object.entries(commands))('all reach the operation: %s', async (name, load) => {
    expect(await ignoredFlags(name, await load())).toEqual([]);
  });

  it('include --separate-volumes exactly where advice carries it on', async () => {
    const cluster = { addresses: ['a:1'], settings: { 'separate-volumes': true } };
    const carries = (name: string): boolean =>
      lineWithAccess(advice`trib ${name.split(' ')}`, { cluster }).includes('--separate-volumes');
    for (const [name, load] of Object.entries(commands).filter(([name]) => name !== 'profile')) {
      const { flags = {} } = await load();
      expect.soft(carries(name === 'config' ? 'config set' : name), name).toBe('separate-volumes' in flags);
    }
    expect(carries('config diff')).toBe(false);
  });

  it('are reported if they do nothing', async () => {
    const { flags } = Reshard;
    Object.assign(Reshard, { flags: { ...flags, idle: boolean() } });
    const ignored = await ignoredFlags('reshard', Reshard).finally(() => Object.assign(Reshard, { flags }));
    expect(ignored).toEqual(['reshard --idle']);
  });
});
