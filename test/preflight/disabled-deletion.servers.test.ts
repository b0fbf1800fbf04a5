/** Sources that have disabled the command with which they propagate the removal of moved keys. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../src/testing/index.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { expectFailure, trib } from '../helpers/programs/run.ts';
import { describeOn, needs, on, serversAnd, type TestEngine } from '../helpers/servers/engines.ts';
import { startForTest } from '../helpers/servers/standalone.ts';

/** The only key is in slot 3300. */
async function start(engine: TestEngine, disabled: string[], { appendonly = 'yes', replicas = 0 } = {}) {
  const include = join(tempDir(), 'renames.conf');
  writeFileSync(include, disabled.map((name) => `rename-command ${name} ""\n`).join(''));
  const cluster = await startCluster({
    ...on(engine),
    masters: 2,
    replicas,
    config: { appendonly, include },
  });
  onTestFinished(() => cluster.stop());
  const [source, target] = [cluster.masterOf('b'), cluster.masterOf('a')];
  await source.call('SET', 'b', '1');
  const run = (command: string, ...flags: string[]) => trib([command, source.address, '--yes', ...flags]);
  const move = (way: string, ...flags: string[]) =>
    run('reshard', '--to', target.address, '--range', '3300', '--engine', way, ...flags);
  return { cluster, source, target, run, move };
}

function expectRefusal(result: Awaited<ReturnType<typeof trib>>, command: string): void {
  expectFailure(result, 4, `would propagate ${command}`);
}

describeOn(serversAnd('redis-6'), (engine) => {
  it('with AOF and without DEL, moves only empty slots', async () => {
    const { cluster, source, target, run, move } = await start(engine, ['DEL']);
    expectRefusal(await move('migrate'), 'DEL');
    expect(await run('reshard', '--to', target.address, '--range', '7', '--engine', 'migrate')).toMatchObject(
      { code: 0 },
    );
    await cluster.openSlot('b', target, { moved: [] });
    expectRefusal(await run('fix', '--fix-moving-slots'), 'DEL');
    expect(await source.call('DBSIZE')).toBe(1);
  });

  it('refuses a source with a replica, also without COMMAND', async () => {
    const { move } = await start(engine, ['DEL', 'COMMAND'], { appendonly: 'no', replicas: 1 });
    expectRefusal(await move('migrate'), 'DEL');
  });

  it('needs no DEL without AOF and replicas, or for import --copy', async () => {
    const { run, move } = await start(engine, ['DEL'], { appendonly: 'no' });
    expect(await move('migrate')).toMatchObject({ code: 0 });
    const server = await startForTest(engine, '--appendonly', 'yes', '--rename-command', 'DEL', 'ERASE');
    await server.client.text('SET', 'c', '1');
    const from = `--from=127.0.0.1:${server.port}`;
    expectRefusal(await run('import', from), 'DEL');
    expect(await run('import', from, '--copy')).toMatchObject({ code: 0 });
  });

  it('accepts a user who may not delete', async () => {
    const { source, move } = await start(engine, []);
    await source.call('ACL', 'SETUSER', 'default', '-del', '-unlink');
    expect(await move('auto', '--dry-run')).toMatchObject({ code: 0 });
    expect(await move('migrate')).toMatchObject({ code: 0 });
    expect(await source.call('ACL', 'LOG')).toEqual([]);
  });
});

for (const [engine, command] of [
  ['valkey-9', 'UNLINK'],
  ['redis-8.8', 'TRIMSLOTS'],
] as const) {
  for (const [disabled, harmful] of [
    [command, 'atomic'],
    ['DEL', 'migrate'],
  ] as const) {
    it(`${engine} without ${disabled} avoids the engine ${harmful}`, needs(engine), async () => {
      const { source, move } = await start(engine, [disabled]);
      expectRefusal(await move(harmful), disabled);
      const { code, stdout, stderr } = await move('auto', '--no-durable');
      expect(code).toBe(0);
      expect(stdout + stderr).toContain(`rename-command has removed ${disabled}`);
      await source.kill();
      await source.restart();
      expect(await source.call('PING')).toBe('PONG');
    });
  }
}

it('Valkey needs DEL for either engine unless it deletes lazily', needs('valkey-9'), async () => {
  const { source, move } = await start('valkey-9', ['DEL']);
  await source.call('CONFIG', 'SET', 'lazyfree-lazy-server-del', 'no');
  for (const way of ['atomic', 'auto']) expectRefusal(await move(way), 'DEL');
});
