/**
 * Moves two slots from each unusual state of source and target, with every value of --engine. An atomic
 * migration must leave the same keys as MIGRATE does, unless it is refused before any change.
 */

import { randomBytes } from 'node:crypto';
import { expect, it } from 'vitest';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import { trib } from '../../helpers/programs/run.ts';
import type { LiveCluster } from '../../helpers/servers/clusters.ts';
import { startCluster, textAt, textsOf } from '../../helpers/servers/clusters.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import type { TestEngine } from '../../tiers/servers.ts';

const slot = 100;
const keyOf = (index: number, inSlot = slot): string => `{${slotTags()[inSlot]}}${index}`;
const keys = [...Array.from({ length: 10 }, (_, index) => keyOf(index)), keyOf(0, slot + 1)];

type Send = (...words: (string | number)[]) => Promise<string>;

interface Ends {
  readonly source: Send;
  readonly target: Send;
  /** Sends commands to the target while the slot is open, and gives the move up with SETSLOT STABLE. */
  abandon(...commands: (string | number)[][]): Promise<void>;
  open(): Promise<void>;
}

interface State {
  prepare(ends: Ends): Promise<unknown>;
  readonly only?: readonly TestEngine[];
  /** MIGRATE stops at this state, and keeps both copies. */
  readonly stops?: true;
  /** trib cannot tell whether an atomic migration will do harm, so it obeys --engine atomic with a warning. */
  readonly warning?: string;
  /** Nothing keeps the default engine from migrating atomically. */
  readonly isAtomic?: true;
}

const incompressible = randomBytes(800_000).toString('hex');

const library = (result: number) =>
  `#!lua name=app\nredis.register_function('one', function() return ${result} end)`;

const states: Record<string, State> = {
  'nothing unusual': { isAtomic: true, prepare: async () => {} },
  'keys that only the target has': {
    async prepare({ source, abandon }) {
      await abandon(['SET', keyOf(0), 'value'], ['SET', keyOf(1), 'value']);
      await source('DEL', keyOf(0), keyOf(1));
    },
  },
  'an equal key on the target': { prepare: ({ abandon }) => abandon(['SET', keyOf(0), 'value']) },
  'a different key on the target': {
    stops: true,
    prepare: ({ abandon }) => abandon(['SET', keyOf(0), 'other']),
  },
  'an expired key on the target': {
    async prepare({ target, abandon }) {
      await target('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
      await abandon(['SET', keyOf(0), 'old', 'PX', 1]);
    },
  },
  'a key in another database of the target': {
    only: ['valkey-9'],
    prepare: ({ abandon }) => abandon(['SELECT', 1], ['SET', keyOf(0), 'other']),
  },
  'an expired key on the source': {
    isAtomic: true,
    async prepare({ source }) {
      await source('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
      await source('PEXPIRE', keyOf(0), 1);
    },
  },
  'keys in another database of the source': {
    only: ['valkey-9'],
    prepare: ({ source }) => source('MOVE', keyOf(0), 1),
  },
  'an open slot': { prepare: ({ open }) => open() },
  'a stream whose pending entry was deleted': {
    warning: 'drops the pending entries',
    async prepare({ source }) {
      await source('DEL', keyOf(0));
      for (const id of ['1-1', '2-1']) await source('XADD', keyOf(0), id, 'job', id);
      await source('XGROUP', 'CREATE', keyOf(0), 'workers', 0);
      await source('XREADGROUP', 'GROUP', 'workers', 'one', 'STREAMS', keyOf(0), '>');
      await source('XDEL', keyOf(0), '1-1');
    },
  },
  'another function library on the target': {
    async prepare({ source, target }) {
      await source('FUNCTION', 'LOAD', library(1));
      await target('FUNCTION', 'LOAD', library(2));
    },
  },
  'a target with min-replicas-to-write': {
    prepare: ({ target }) => target('CONFIG', 'SET', 'min-replicas-to-write', 1),
  },
  'a key above the request limit of the target': {
    async prepare({ source, target }) {
      await target('CONFIG', 'SET', 'proto-max-bulk-len', '1mb');
      await source('SET', keyOf(0), incompressible);
    },
  },
};

/** Returns the number of keys of a master in all databases, and what it has of the moved keys. */
async function contentOf(live: LiveCluster, index: number): Promise<string[]> {
  using connection = await RawConnection.open(live.ports[index] ?? 0);
  const ask = async (...words: string[]) => (await connection.pipeline([['ASKING'], words]))[1];
  const values: string[] = [];
  for (const key of keys) {
    const isStream = String(await ask('TYPE', key)) === 'stream';
    const reply = await (isStream ? ask('XPENDING', key, 'workers') : ask('GET', key));
    values.push(reply instanceof Error || reply === null ? 'none' : String(reply).slice(0, 20));
  }
  const counts = String(await connection.call('INFO', 'keyspace')).match(/db\d+:keys=\d+/g) ?? [];
  return [...values, ...counts];
}

async function move(server: TestEngine, { prepare }: State, engine: string) {
  const databases = server === 'valkey-9' ? [['cluster-databases', '2'] as const] : [];
  await using live = await startCluster(6, {
    ...{ engine: server, replicas: 1, nodeTimeoutMs: 15_000 },
    directives: [['enable-debug-command', 'yes'], ['repl-diskless-sync-delay', '0'], ...databases],
  });
  const [source, target] = [0, 1].map(
    (index): Send =>
      (...words) =>
        textAt(live.ports[index] ?? 0, ...words),
  ) as [Send, Send];
  const open = async (): Promise<void> => {
    await target('CLUSTER', 'SETSLOT', slot, 'IMPORTING', live.idOf(0));
    await source('CLUSTER', 'SETSLOT', slot, 'MIGRATING', live.idOf(1));
  };
  const abandon: Ends['abandon'] = async (...commands) => {
    await open();
    using connection = await RawConnection.open(live.ports[1] ?? 0);
    await connection.pipeline(commands.flatMap((command) => [['ASKING'], command.map(String)]));
    for (const end of [source, target]) await end('CLUSTER', 'SETSLOT', slot, 'STABLE');
  };
  for (const key of keys) await source('SET', key, 'value');
  await prepare({ source, target, open, abandon });
  const range = `${slot}-${slot + 1}`;
  const line = [
    'reshard',
    live.seed,
    '--range',
    range,
    '--to',
    live.idOf(1),
    '--engine',
    engine,
    // With copies, trib would never choose the atomic migration.
    '--no-durable',
    '--yes',
    '--json',
  ];
  const dry = await trib([...line, '--dry-run']);
  const { code, stdout } = await trib(line);
  const { changed, error } = JSON.parse(stdout);
  const isRefused = code !== 0 && changed === false;
  expect(dry.code, stdout).toBe(isRefused ? code : 0);
  const commands = await source('INFO', 'commandstats');
  // Each node answers, so none has crashed.
  await textsOf(live, 'PING');
  const content = [await contentOf(live, 0), await contentOf(live, 1)];
  return {
    code,
    isRefused,
    stdout,
    content,
    hasMigrated: commands.includes('cmdstat_migrate:'),
    text: `${engine}: ${JSON.stringify(error)}`,
  };
}

describeOn(['bundled', 'valkey-9', 'redis-8.8'], (server) => {
  for (const [name, state] of Object.entries(states).filter(([, { only }]) => only?.includes(server) ?? true))
    it(`With ${name}, both engines keep the same keys`, { timeout: 120_000 }, async () => {
      const control = await move(server, state, 'migrate');
      const auto = await move(server, state, 'auto');
      const atomic = await move(server, state, 'atomic');
      expect(control.code === 0 || control.isRefused, control.text).toBe(state.stops !== true);
      if (state.isAtomic) expect([auto.hasMigrated, atomic.code], atomic.text).toEqual([false, 0]);
      // An atomic migration can carry what MIGRATE is refused for. Then all keys must be on the target.
      for (const run of control.isRefused ? [auto, atomic] : [])
        if (!run.isRefused) expect(run.content[1], run.text).toEqual(control.content[0]);
      if (control.isRefused) return;
      expect([auto.code, auto.content], auto.text).toEqual([control.code, control.content]);
      const isWarned = state.warning !== undefined && atomic.stdout.includes(state.warning);
      if (!atomic.isRefused && !isWarned)
        expect([atomic.code, atomic.content], atomic.text).toEqual([0, control.content]);
    });
});
