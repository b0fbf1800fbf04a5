/** What trib sends to servers that report a release with a known bug, and what its preflight says about them. */
import { describe, expect, it } from 'vitest';
import { ReplyError } from '../../src/client/command.ts';
import { Invalidations } from '../../src/client/invalidations.ts';
import { systemClock } from '../../src/core/clock.ts';
import { seededRandom } from '../../src/core/random.ts';
import { shownResult } from '../../src/events/shown-events.ts';
import { Guards } from '../../src/guards/guards.ts';
import { defaultMoveOptions } from '../../src/plan/plan.ts';
import { askServer } from '../../src/preflight/ask-server.ts';
import type { Facts, Flow } from '../../src/preflight/facts.ts';
import { serverBugsRule } from '../../src/preflight/server-bugs.ts';
import { savedRule } from '../../src/preflight/settings.ts';
import { array, bulk } from '../../src/protocol/resp/encode.ts';
import { parseInfo } from '../../src/protocol/text/info.ts';
import { rewriteConfig } from '../../src/steps/sentinel-failover/settings.ts';
import { setNodeTimeout } from '../../src/steps/set-node-timeout.ts';
import { probeRights } from '../../src/survey/probe-rights.ts';
import { Release } from '../../src/sync/lock-node.ts';
import { SizeGuard } from '../../src/transfer/migrate/size-guard.ts';
import { serve } from '../helpers/fakes/scripted-node.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

const move = { step: { kind: 'move-slots' }, way: 'migrate' };
const expiring = 'cluster_enabled:1 aof_enabled:1 db0:keys=9,expires=1';

describe('The rule server-bugs', () => {
  async function judge(
    { client, node }: Awaited<ReturnType<typeof serve>>,
    route: object = move,
    options = {},
  ) {
    const planned = { ...route, source: node, keys: 9 } as unknown as Flow;
    const source = await askServer(client, node.id, [planned]);
    return serverBugsRule
      .judge({ flows: [{ ...planned, source }], options } as unknown as Facts)
      ?.map(shownResult);
  }
  const blocked = 'total_blocking_keys_on_nokey:1';
  const called = 'cmdstat_xreadgroup:calls=5';
  const clientWith = (fields: string) => ({ 'CLIENT LIST': bulk(`id=3 ${fields}`) });
  const refusal = [
    { outcome: 'refused', remedy: expect.stringMatching(/Upgrade.*stop the consumers.*--allow-data-loss/) },
  ];

  it.each([
    ['is blocked', blocked, {}],
    ['works on an entry', called, clientWith('idle=20 cmd=xreadgroup')],
    ['calls again soon', called, { 'INFO clients': bulk('cmdstat_xreadgroup:calls=6') }],
  ])('refuses a move while a consumer %s', async (_, fields, replies) => {
    expect(await judge(await serve('7.2.4', fields, replies))).toMatchObject(refusal);
  });

  it('only warns with --allow-data-loss', async () => {
    const server = await serve('7.2.4', blocked);
    expect(await judge(server, move, { allowDataLoss: true })).toMatchObject([{ outcome: 'warning' }]);
  });

  it.each([
    ['a later release', '7.2.7', blocked, move],
    ['an import', '7.2.4', blocked, { step: { kind: 'import-keys' }, way: 'import' }],
    ['other blocked clients', '7.2.4', 'blocked_clients:3', move],
    ['consumers that have stopped', '7.2.4', called, move],
    ['keys that expire on a later release', '7.0.5', expiring, move],
  ])('has no objection to %s', async (_, version, fields, route) => {
    expect(
      await judge(await serve(version, fields, clientWith('idle=9000 cmd=xack')), route),
    ).toBeUndefined();
  });

  it('warns of keys that expire in an open slot of Redis 7.0.4', async () => {
    expect(await judge(await serve('7.0.4', expiring))).toMatchObject([
      { outcome: 'warning', message: expect.stringContaining('expired key') },
    ]);
  });
});

it.each([
  ['7.0.4', 'EVAL_RO', 'EVAL_RO'],
  ['7.0.5', 'MEMORY', 'PTTL'],
])(
  'asks Redis %s for the size of a key with %s, and for its expiry with %s',
  async (version, command, ofExpiry) => {
    const { client, requests, context } = await serve(version, expiring, {
      [command]: ':999999999\r\n',
      CONFIG: array([]),
    });
    const limits = { ...context, moveOptions: { ...defaultMoveOptions, bigKeys: 'skip' } } as const;
    const guard = await SizeGuard.of({ source: client, stream: client }, limits);
    expect((await guard.fit([Buffer.from('big')])).stays?.why).toBe('too large');
    expect(requests.filter((line) => line.endsWith(' big'))).toEqual(
      [command, ofExpiry].map((name) => expect.stringMatching(`^${name} `)),
    );
  },
);

it.each([true, false])(
  'picks keys for the account unless the sample is skipped (%s)',
  async (skipsSample) => {
    const { pool, node } = await serve('7.0.4', expiring);
    const guards = new Guards(pool, {
      skipsSample,
      mayEvict: () => false,
      keysFor: () => 1,
      random: seededRandom(1),
    });
    expect(guards.of(node).spotCheck.pick(['key'])).toEqual(skipsSample ? [] : ['key']);
    guards.close();
  },
);

describe('Redis 7.0.0 gets no CONFIG REWRITE, and the operator is told', () => {
  const reason = 'removes the include and rename-command lines';
  const locked = {
    'CONFIG GET min-replicas-to-write': array([bulk('min-replicas-to-write'), bulk('1000000')]),
  };

  it.each<[string, (server: Awaited<ReturnType<typeof serve>>) => Promise<unknown>]>([
    [
      'for a node timeout',
      ({ node, context }) => setNodeTimeout({ kind: 'set-node-timeout', node, timeoutMs: 9000 }, context),
    ],
    ['after a failover by Sentinels', ({ node, context }) => rewriteConfig(node, 'its role', context)],
    [
      'at the release of a cutover',
      async ({ client, context }) => {
        const release = new Release(true);
        await release.on(client);
        return release.save(context);
      },
    ],
  ])('%s', async (_, run) => {
    const server = await serve('7.0.0', 'config_file:/redis.conf', locked);
    expect(JSON.stringify([await run(server), server.events])).toContain(reason);
    expect(server.requests).not.toContain('CONFIG REWRITE');
  });

  it('for a setting', () => {
    const node = { id: 'a', address: { host: '10.0.0.1', port: 6379 } };
    const targets = [{ node, info: parseInfo('redis_version:7.0.0\nconfig_file:/redis.conf') }];
    const setups = { step: { kind: 'set-config', name: 'hz', rewrite: true }, targets };
    expect(savedRule.judge({ setups } as unknown as Facts)?.map(shownResult)).toMatchObject([
      { outcome: 'warning', message: expect.stringContaining(reason) },
    ]);
  });
});

it('does not turn on tracking on Redis 6.0.5', async () => {
  const { client, pool, node, requests } = await serve('6.0.5', '', { 'CLIENT ID': ':7\r\n' });
  const options = { clock: systemClock, timeoutMs: 1000, prefixes: [], onChange() {}, onGap() {} };
  expect(await Invalidations.open(client, pool.at(node, 'listener'), options)).toBeInstanceOf(ReplyError);
  expect(requests.join()).not.toContain('TRACKING');
});

it('probes CLUSTER FORGET with a word as long as a node ID', async () => {
  const { client, requests } = await serve('7.2.4', '');
  await probeRights(client, ['cluster|forget'], []);
  expect(requests.at(-1)).toMatch(/^cluster forget \S{40}$/);
});
