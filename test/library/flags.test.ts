/** Each operation takes what its command takes. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import * as trib from '../../src/index.ts';
import { commands } from '../../src/main.ts';
import { startCluster } from '../../src/testing/index.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';

const operations = {
  ...{
    acl: 'aclSync',
    'add-node': 'addNode',
    backup: 'backup',
    call: 'call',
    check: 'check',
    config: 'configSet',
  },
  ...{
    create: 'create',
    'del-node': 'delNode',
    'delete-keys': 'deleteKeys',
    drain: 'drain',
    failover: 'failover',
  },
  ...{
    fix: 'fix',
    import: 'importKeys',
    keys: 'keys',
    rebalance: 'rebalance',
    'replace-node': 'replaceNode',
  },
  ...{ replicate: 'replicate', reshard: 'reshard', restart: 'restart', restore: 'restore', scale: 'scale' },
  ...{ slowlog: 'slowlog', sync: 'sync', top: 'top', verify: 'verify', wait: 'wait' },
} as const;

const ofOutput = ['json', 'events', 'quiet', 'no-color', 'verbose', 'prometheus', 'yes'];
const ofLogins =
  /^(from-)?(pass|pass-command|user|askpass|proxy|tls.*|cacert|cacertdir|cert|key|sni|verify-name|insecure)$/;
/** `dir` names a local cluster, two flags are spellings of other tools, two stand for operations of their own, and `restartNode` is a function. */
const others = [
  'check dir',
  'rebalance simulate',
  'rebalance auto-weights',
  'del-node failed',
  'sync release',
  'restart exec',
];

it.each(Object.entries(operations))('Every flag of %s is an option of %s', async (name, operation) => {
  const { flags } = await commands[name as keyof typeof commands]();
  const names = Object.keys(flags)
    .filter((flag) => !ofOutput.includes(flag) && !ofLogins.test(flag) && !others.includes(`${name} ${flag}`))
    .map((flag) => flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase()));
  const options = Object.fromEntries([...names, 'zzz'].map((option) => [option, null]));
  await expect((Reflect.get(trib, operation) as typeof trib.check)(options as never)).rejects.toThrow(
    'Unknown options: "zzz".',
  );
});

it('A program creates, grows, reshards, drains, waits for and checks a cluster with one call each', async () => {
  await using nodes = await startCluster({ masters: 1, spares: 5 });
  const [a, b, c, d, e] = nodes.spares as unknown as [
    trib.Server & { address: string; id: string },
    ...trib.Server[],
  ];
  if (!b || !c || !d || !e) throw new Error('too few spares');
  const seeds = a.address;
  await trib.create({ nodes: [seeds, b, c], wait: true });
  await trib.addNode({ seeds: a, newNode: d, replica: true, masterId: b });
  await trib.scale({ seeds, add: e, replicas: 0, joinTimeout: '30s' });
  const file = join(tempDir(), 'plan.json');
  const { plan } = await trib.reshard({
    seeds,
    from: a,
    to: e,
    slots: 10,
    rate: 500,
    maxPause: '9ms',
    plan: file,
  });
  expect(plan?.options).toMatchObject({ keysPerSecond: 500, maxPauseMs: 9, isPauseFixed: true });
  expect(trib.parsePlan(readFileSync(file, 'utf8')).steps).toEqual(plan?.steps);
  expect(await trib.drain({ seeds, node: e, engine: 'atomic' })).toMatchObject({ slots: 4106 });
  await trib.rebalance({ seeds, weight: `${seeds}=2`, threshold: 1 });
  await trib.failover({ seeds, replica: d });
  await trib.delNode({ seeds, node: e, redirectTime: 0 });
  await trib.wait({ seeds });
  const { ok, topology } = await trib.check({ seeds, searchMultipleOwners: true });
  expect([ok, topology?.nodes.map(({ slotCount }) => slotCount).sort()]).toEqual([
    true,
    [0, 4096, 4096, 8192],
  ]);
});
