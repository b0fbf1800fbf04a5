/** A plan that a dry run has saved or printed can be applied. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import manifest from '../../oclif.manifest.json' with { type: 'json' };
import { emptyPlan, writePlan } from '../../src/cli/files/plan-store.ts';
import { commands, type Scene, type Use } from '../e2e/every-command/commands.ts';
import { withScene } from '../e2e/every-command/plain-scene.ts';
import { expectDone, trib } from '../helpers/programs/run.ts';
import { startAlone } from '../helpers/servers/clusters.ts';
import { simulated } from '../sim/world/vitest.ts';
import { fileOf } from './topology.shared.ts';

simulated();

const uses: Record<string, (scene: Scene) => Use | Promise<Use>> = {
  ...commands,
  async acl({ live, seeds }) {
    await live.call(0, 'ACL', 'SETUSER', 'reader', '+get');
    return {
      words: ['acl', 'sync', seeds, '--from', live.idOf(0)],
      afterSuccess: () => expectDone('acl', 'diff', seeds),
    };
  },
};
const planning = Object.entries(manifest.commands).flatMap(([name, { flags }]) =>
  'plan' in flags && name !== 'apply' ? name : [],
);

it.each(planning)('applies the plan of trib %s', (name) =>
  withScene(async (scene) => {
    const { words, afterSuccess } = (await uses[name]?.(scene)) ?? expect.unreachable();
    const file = join(scene.live.dir, 'saved.json');
    // The restart of the table is only a dry run.
    const dryRun = ['--dry-run', '--json'];
    const [saving, applying] = words.includes('--dry-run') ? [[], dryRun] : [dryRun, ['--yes']];
    const { plan } = JSON.parse(await expectDone(...words, ...saving, '--plan', file));
    expect(plan).toEqual(JSON.parse(readFileSync(file, 'utf8')));
    const ran = await trib(['apply', file, ...applying]);
    expect(ran.code, ran.stderr).toBe(0);
    await afterSuccess(ran);
    // As a later dry run with nothing to do leaves it.
    await writePlan(file, emptyPlan(plan.operation, plan.seed));
    await expectDone('apply', file, '--yes');
  }),
);

it.each([
  'rebalance SEED',
  'fix SEED',
  'create SEED --if-not-exists',
  'add-node OTHER SEED --if-not-exists',
  'del-node SEED 0123456789012345678901234567890123456789 --if-exists',
  'del-node SEED --failed',
  'scale SEED --remove 0123456789012345678901234567890123456789 --if-exists',
  'replicate SEED --spread',
  'config set SEED hz 10',
  'acl sync SEED --from OTHER',
  'delete-keys SEED --match nothing*',
])('trib %s saves a plan if there is nothing to do', (line) =>
  withScene(async ({ live, addressOf }) => {
    const all = [0, 1, 2, 3, 4, 5].map(addressOf).join(' ');
    const seeds = line.startsWith('create') ? `${all} --replicas 1` : addressOf(0);
    const words = line.replace('SEED', seeds).replace('OTHER', addressOf(1)).split(' ');
    const file = join(live.dir, 'empty.json');
    await expectDone(...words, '--dry-run', '--plan', file);
    expect(JSON.parse(readFileSync(file, 'utf8')).steps).toEqual([]);
    expect(JSON.parse(await expectDone('apply', file, '--json'))).toMatchObject({ ok: true, changed: false });
    expect(await expectDone('apply', file)).toContain('The plan has no steps');
  }),
);

const master = (name: string, weight: number): string => `{ address: ${name}, weight: ${weight} }`;
const replica = (name: string, of: string): string => `{ address: ${name}, replica-of: ${of} }`;

it.each([
  ['becomes a further master', [master('n1', 20), master('n2', 20), master('n3', 20), 'n4']],
  ['gets no slot from its own master', [master('n1', 20), master('n2', 20), master('n3', 19), 'n4']],
  ['takes over and gets slots', [replica('n1', 'n4'), 'n2', 'n3', master('n4', 1.1)]],
  ['takes over and gives slots', [replica('n1', 'n4'), 'n2', 'n3', master('n4', 0.9)]],
  ['takes over from a master that changes its shard', [replica('n1', 'n2'), 'n2', 'n3', 'n4']],
  ['takes over from a master that leaves', ['n2', 'n3', 'n4']],
])('applies the plan for a topology file in which a replica %s', async (_, nodes) => {
  await using live = await startAlone(4, { engine: 'bundled' });
  const before = await fileOf(live, 'before.yaml', `nodes: [n1, n2, n3, ${replica('n4', 'n1')}]`);
  const after = await fileOf(live, 'after.yaml', `nodes: [${nodes.join(', ')}]`);
  const file = join(live.dir, 'saved.json');
  await expectDone('create', before, '--yes', '--wait');
  await expectDone('apply', after, '--prune', '--dry-run', '--plan', file);
  expect(await expectDone('apply', file, '--yes')).not.toContain('failed over');
  await expectDone('diff', after);
});

it('refuses the plan that trib sync prints', () =>
  withScene(async (scene) => {
    const { words } = await commands.sync(scene);
    const file = join(scene.live.dir, 'printed.json');
    writeFileSync(file, JSON.stringify(JSON.parse(await expectDone(...words, '--dry-run', '--json')).plan));
    const { code, stderr } = await trib(['apply', file, '--yes']);
    expect([code, stderr]).toEqual([2, expect.stringContaining('Run trib sync itself.')]);
  }));
