/** Directives, addresses and second ports reach the nodes of `trib up`, also when it starts them again. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systemClock } from '../../../src/core/clock.ts';
import { exitCodes } from '../../../src/core/errors.ts';
import { killProcesses } from '../../../src/local/process.ts';
import { expectFailure, redisCli, run, trib } from '../../helpers/programs/run.ts';
import { describeOn, programOf } from '../../helpers/servers/engines.ts';
import { nodes, succeed, upWords } from './again.shared.ts';
import { dir, parent, useSetUp } from './folder.shared.ts';

useSetUp();

const ask = async (input: string) => (await redisCli(['-p', String(nodes()[0]?.port)], { input })).stdout;

describeOn(['bundled', 'valkey-9'], (server) => {
  it('a kept cluster remembers all but the passwords, and can move to another address', async () => {
    const acl = join(parent, 'users.acl');
    writeFileSync(acl, 'user app on >sesame2 ~* +@all\n');
    await succeed(
      ...upWords('--engine', server === 'bundled' ? server : programOf(server), '--set', `aclfile=${acl}`),
      ...'--keep --replicas 0 --tls --plain-port 0 --bind 127.0.0.2,127.0.0.3 --set hz=17 --set requirepass=sesame'.split(
        ' ',
      ),
    );
    await succeed('down', '--dir', dir);
    expect(await run('grep', ['-r', 'sesame', dir])).toMatchObject({ code: 1 });
    expectFailure(await trib(upWords('--pass', 'sesame', '--set', 'appenddirname=a')), 2, 'without its data');
    const moved = await trib(upWords('--pass', 'sesame', '--announce', '127.0.0.3', '--json'));
    expect([moved.code, moved.stderr]).toEqual([
      0,
      expect.stringContaining('The certificate has the addresses of the first start'),
    ]);
    const { plainAddresses } = JSON.parse(moved.stdout);
    const { stdout } = await redisCli(['-h', '127.0.0.2', '-p', String(nodes()[0]?.plainPort)], {
      input: 'ping\nauth app sesame2\nconfig get hz\nget a\n',
    });
    expect(stdout).toMatch(/^NOAUTH.*OK\nhz\n17\nMOVED 15495 127.0.0.3:/s);
    expect(stdout).toContain(plainAddresses[2]);
    writeFileSync(acl, 'user app on >other ~* +@all\n');
    const again = await trib(
      upWords('--pass=sesame', '--if-not-exists', '--set', `aclfile=${acl}`, '--set', 'hz=17'),
    );
    expect(again.stdout + again.stderr).toContain('The aclfile differs');
  });

  it('a kept cluster takes a file, and forgets directives with which it does not start', async () => {
    const [file, acl] = [join(parent, 'redis.conf'), join(parent, 'users.acl')];
    const engine = server === 'bundled' ? server : programOf(server);
    await succeed(...upWords('--engine', engine, '--keep', '--replicas=0', '--set', 'hz=17'));
    await ask('set b kept\n');
    writeFileSync(acl, 'user app on >sesame ~* +@all\n');
    writeFileSync(
      file,
      `port 1\nbind 0.0.0.0\ndir ${parent}\nappendonly no\ncluster-node-timeout 900\naclfile ${acl}`,
    );
    expectFailure(await trib(upWords()), 1, 'Stop it with');
    expectFailure(await trib(upWords('--if-not-exists', '--config', file)), 2, 'stop it first');
    await succeed('down', '--dir', dir);
    const denied = await trib(upWords('--set', 'user=default on nopass ~* +@all -info'));
    expectFailure(denied, exitCodes.auth, 'lacks the right +info');
    for (const flags of [['--config', file], []]) {
      await succeed('up', '-d', '--dir', dir, ...flags);
      expect(
        await ask(
          'auth app sesame\nget b\nconfig get hz\nconfig get bind\nconfig get cluster-node-timeout\n',
        ),
      ).toBe('OK\nkept\nhz\n17\nbind\n127.0.0.1\ncluster-node-timeout\n900\n');
      await succeed('down', '--dir', dir);
    }
  });
});

it('starts anew after a reboot, with other flags', async () => {
  await succeed(...upWords('--replicas', '0'));
  await killProcesses(nodes(), systemClock);
  await succeed(...upWords('--replicas', '0', '--compatibility', 'redis-7.4', '--announce', 'localhost'));
  const { stdout } = await redisCli(['-p', String(nodes()[0]?.port)], { input: 'delifeq b 1\nget a\n' });
  expect(stdout).toMatch(/unknown command.*MOVED 15495 localhost:/s);
});

const admin = 'user adm on >sesame ~* &* +@all\n';

/** Leaves a stopped cluster with two keys of a transaction, and returns the words that start it. */
async function keepTransaction(engine: string, flag: string, text: string): Promise<string[]> {
  const file = join(parent, 'users');
  writeFileSync(file, text);
  const flags = '--keep --masters=1 --replicas=0 --user=adm --pass=sesame'.split(' ');
  const words = upWords('--engine', engine, ...flags, `${flag}=${file}`);
  await succeed(...words);
  await ask('auth adm sesame\nmulti\nset {a}1 x\nset {a}2 y\nexec\n');
  await succeed('down', '--dir', dir);
  return words;
}

describeOn(['bundled', 'redis-7.2'], (server) => {
  it.each([
    ['--config', 'hz 17\n'],
    ['--config', `user default off\n${admin}`],
    ['--set=aclfile', `user default off\n${admin}`],
  ])(
    'a kept cluster with --user keeps its transactions, and admits nobody else: %s %j',
    async (flag, text) => {
      const words = await keepTransaction(server === 'bundled' ? server : programOf(server), flag, text);
      await succeed(...words);
      expect(await ask('dbsize\nauth default sesame\nauth adm sesame\ndbsize\n')).toMatch(
        /^NOAUTH.*WRONGPASS.*OK\n2\n$/s,
      );
      const { stdout, stderr } = await trib([...words, '--if-not-exists']);
      expect(stdout + stderr).not.toContain('differs');
    },
  );
});

describeOn(['redis-7.2'], (server) => {
  it('does not start without the transactions that a restricted default user may not run', async () => {
    const reader = 'user default on >other +@read';
    const words = await keepTransaction(programOf(server), '--set=aclfile', `${reader}\n${admin}`);
    expectFailure(await trib(words), exitCodes.unsafe, 'only a part of its data');
    writeFileSync(join(dir, String(nodes()[0]?.port), 'users.acl'), `${reader} ~* +@all\n${admin}`);
    await succeed(...words);
    expect(await ask('auth adm sesame\ndbsize\n')).toBe('OK\n2\n');
  });
});

it('names the error for which it removes a new cluster', async () => {
  const ran = await trib(upWords('--masters=1', '--replicas=0', '--set', 'min-replicas-to-write=1'));
  expectFailure(ran, 1, 'min-replicas-to-write');
});

it('warns if a kept cluster refuses writes with its new directives', async () => {
  await succeed(...upWords('--keep', '--masters=1', '--replicas=0'));
  await succeed('down', '--dir', dir);
  const { code, stderr } = await trib(upWords('--json', '--set', 'min-replicas-to-write=1'));
  expect([code, stderr]).toEqual([0, expect.stringContaining('min-replicas-to-write')]);
});
