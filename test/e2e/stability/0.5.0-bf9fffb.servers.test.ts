/** The files of commit bf9fffb (0.5.0). */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { trib } from '../../helpers/programs/run.ts';
import { startAlone } from '../../helpers/servers/clusters.ts';
import { clusterIn, copyOf, dir, fieldsOf, output, ports, useSetUp } from './data.shared.ts';
import { ask, expectMovedKeys, hideRestart, resumeAndRestore, startStoppedMove } from './moves.shared.ts';

useSetUp();

const expectFields = fieldsOf('0.5.0-bf9fffb');

/** A reshard of slots 0-3999 from the first node to the second was stopped. */
async function startStopped(name: 'durable' | 'lost' | 'open' | 'unsaved') {
  const { copy, moves, env } = await startStoppedMove(`0.5.0-bf9fffb/${name}`);
  const resume = ['resume', `127.0.0.1:${ports[0]}`, '--yes'];
  return {
    copy,
    env,
    apply: (file: string) => output(['apply', join(copyOf('0.5.0-bf9fffb/plans'), file), '--yes'], env),
    async expectResumed(hasRestarted = true) {
      const printed = await output([...resume, '--json'], env);
      // The recorded documents have the notes about a restart.
      if (hasRestarted) await expectFields('resume.json', printed);
      else expect(JSON.parse(printed)).toSatisfy(({ ok, notes }) => ok === true && notes === undefined);
      expect(await ask(1, 'CLUSTER', 'NODES')).toMatch(/myself.* connected 0-3999 /);
      await expectMovedKeys();
      expect(existsSync(moves)).toBe(false);
    },
    async expectLoss(keys: number) {
      const { code, stdout } = await trib([...resume, '--json'], { env });
      expect(code, stdout).toBe(1);
      const { account, error } = JSON.parse(stdout);
      if (account?.lost !== keys) expect(error.message).toMatch(new RegExp(`\\b${keys} keys`));
    },
  };
}

it('resume recovers the keys of a durable move; the plans of a recovery then change no key', async () => {
  const { env, apply } = await startStopped('durable');
  await resumeAndRestore(env);
  await expectMovedKeys();
  for (const plan of ['put-back.json', 'delete-old-copies.json']) {
    await apply(plan);
    await expectMovedKeys();
  }
});

it('resume tells of the keys that a move without copies has lost', async () => {
  await (await startStopped('lost')).expectLoss(49);
});

it('resume finishes a move of which only trib was killed', async () => {
  const { copy, expectResumed } = await startStopped('open');
  await hideRestart(copy);
  await expectResumed(false);
});

it('resume finishes it after a restart too; a plan with noSave then removes a node without BGSAVE', async () => {
  const { expectResumed, apply } = await startStopped('open');
  await expectResumed();
  for (const index of [0, 1, 2]) await ask(index, 'CONFIG', 'RESETSTAT');
  await apply('del-node-no-save.json');
  for (const index of [0, 1, 2]) expect(await ask(index, 'INFO', 'commandstats')).not.toContain('bgsave');
  expect(await ask(0, 'CLUSTER', 'NODES')).not.toContain(`:${ports[2]}@`);
  await expectMovedKeys();
});

it('resume tells of the keys that a target had not saved', async () => {
  await (await startStopped('unsaved')).expectLoss(28);
});

it('a profile keeps its database', async () => {
  const env = { XDG_CONFIG_HOME: copyOf('0.5.0-bf9fffb/config') };
  expect(await output(['profile', 'show', 'cache', '--json'], env)).toMatch(/"database": ?2\b/);
});

it('up starts the killed cluster in its default folder', async () => {
  const copy = copyOf('0.5.0-bf9fffb/local');
  const machine = existsSync('/etc/machine-id') ? readFileSync('/etc/machine-id', 'latin1') : '';
  const hash = createHash('sha256').update(machine + join(dir, `trib-${process.getuid?.()}`));
  renameSync(
    clusterIn(join(copy, 'trib/local-HASH')),
    join(copy, `trib/local-${hash.digest('hex').slice(0, 8)}`),
  );
  const env = { XDG_STATE_HOME: copy, TMPDIR: dir, TRIB_DIR: '' };
  onTestFinished(async () => void (await output(['down'], env)));
  await output(['up', '--detach', '--if-not-exists'], env);
  const checked = await output(['check', '@local'], env);
  for (const port of ports.slice(0, 3)) expect(checked).toContain(`127.0.0.1:${port}`);
});

it.each(['json', 'events'])('--%s keeps its fields', async (format) => {
  await using live = await startAlone(3, {
    engine: 'bundled',
    directives: [
      ['maxmemory-policy', 'allkeys-lfu'],
      ['slowlog-log-slower-than', '0'],
    ],
  });
  const compare = async (name: string, ...words: string[]) =>
    expectFields(`${name}.${format}`, await output([...words, `--${format}`]));
  const ofCluster = (command: string, ...flags: string[]) => compare(command, command, live.seed, ...flags);
  await compare('create', 'create', ...live.addresses, '--yes');
  // In slots 156 and 6657.
  await live.call(0, 'SET', '{key:138}:a', 1);
  await live.call(1, 'SET', 'key:1', 1);
  await ofCluster('slowlog', '--values');
  await ofCluster('check');
  const client = new Redis(live.seed);
  await client.ping();
  await ofCluster('clients').finally(() => client.disconnect());
  await compare('keys-hottest', 'keys', live.seed, '--hottest=2');
  await ofCluster('reshard', '--range=156-158', '--to', live.idOf(1), '--engine=migrate', '--yes');
  await ofCluster('rebalance', '--threshold=0.001', '--engine=migrate', '--yes');
  await live.call(2, 'CLUSTER', 'SETSLOT', 6657, 'IMPORTING', live.idOf(1));
  await live.call(1, 'CLUSTER', 'SETSLOT', 6657, 'MIGRATING', live.idOf(2));
  await ofCluster('fix', '--yes');
});
