/** How `trib up` reads directives and addresses. */
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { NOT_SAVED, savedDirectives } from '../../../src/local/directives.ts';
import type { LocalCluster } from '../../../src/local/state.ts';
import { adaptDirectives } from '../../../src/operations/up/adapt-directives.ts';
import { checkListening, refuseProtected } from '../../../src/operations/up/address-flags.ts';
import { readDirectives } from '../../../src/operations/up/directive-flags.ts';
import { evictionWarnings, mergeDirectives } from '../../../src/operations/up/kept-directives.ts';
import { accessWords } from '../../../src/operations/up/summary.ts';
import { withUsers } from '../../../src/operations/up/users.ts';
import { useTempDir } from '../../helpers/data/temp-dirs.ts';

const temp = useTempDir();
const purpose = { engine: 'redis-server', keep: true, password: 'sesame' } as const;
const login = { username: undefined, password: 'sesame' };
const adapt = async (...set: string[]) => adaptDirectives(await readDirectives({ set }), purpose);
const prepare = async (...set: string[]) => withUsers((await adapt(...set)).directives, login);

it.each(['utf8', 'utf16le'] as const)('reads a redis.conf from Windows in %s', async (encoding) => {
  const lines = [
    '\ufeffCluster-Enabled yes',
    '# a comment',
    '',
    ' save\t60 1 ',
    'requirepass "à b"',
    'daemonize yes',
    'cluster-node-timeout 900',
    'pidfile /run/redis.pid',
    'loadmodule a.so b',
  ];
  writeFileSync(temp('redis.conf'), lines.join('\r\n'), encoding);
  expect(
    adaptDirectives(await readDirectives({ config: [temp('redis.conf')], set: ['hz=20'] }), {
      ...purpose,
      password: 'à b',
    }),
  ).toEqual({
    directives: [
      ['save', '60', '1'],
      ['pidfile', 'redis.pid'],
      ['loadmodule', resolve('a.so'), 'b'],
      ['hz', '20'],
    ],
    nodeTimeoutMs: 900,
    note: expect.stringMatching(/: pidfile\.$/),
    warnings: [],
  });
});

it.each([
  ['port=1', 'use --port'],
  ['slaveof=a 1', 'use --replicas'],
  ['dir=/data', 'use --dir'],
  ['cluster-enabled=no', '--sentinel'],
  ['appendonly=no', '--keep needs'],
  ['compatibility=redis-7.4', 'only bundled'],
  ['requirepass=', 'is empty'],
  ['requirepass=other', 'requirepass differs'],
  ['hz', 'NAME=VALUE'],
  ['user=default off', 'another --user'],
  ['masterauth=other', 'masterauth differs'],
  ['user=default on nopass', 'would not require'],
  ['user=default on >other', 'lack the given password'],
])('refuses --set %s', async (word, reason) => {
  await expect(prepare(word)).rejects.toThrow(reason);
});

async function adaptFile(text: string, flags = {}) {
  writeFileSync(temp('redis.conf'), text);
  return adaptDirectives(await readDirectives({ config: [temp('redis.conf')] }), { ...purpose, ...flags });
}

it.each([
  ['port 6379', {}],
  ['bind 0.0.0.0', {}],
  ['dir /data', {}],
  ['slave-announce-ip a', {}],
  ['cluster-announce-bus-port 1', {}],
  ['replicaof a 1', {}],
  ['appendonly no', {}],
  ['cluster-preferred-endpoint-type hostname', {}],
  ['user default on >other', { username: 'adm' }],
  ['requirepass other', {}],
  ['masterauth other', { password: undefined }],
  ['cluster-enabled yes', { sentinel: true }],
  ['tls-port 6379', { tls: true }],
  ['cluster-announce-hostname a', { announce: 'b' }],
  ['cluster-node-timeout 900', { insisted: new Set(['node-timeout']) }],
])('replaces "%s" of a file, and notes only its name', async (line, flags) => {
  expect(await adaptFile(`${line}\nhz 17`, flags)).toEqual({
    directives: [['hz', '17']],
    note: `The flags and defaults of trib up replace these directives: ${line.split(' ')[0]}.`,
    warnings: [],
  });
});

it('refuses a file with TLS without --tls, and has no note for one that fits', async () => {
  await expect(adaptFile('port 0\ntls-port 6379')).rejects.toThrow('line 2: tls-port is refused');
  const fits = 'dir ./\ncluster-enabled yes\ncluster-announce-hostname a\nmasterauth sesame';
  expect((await adaptFile(fits, { announce: '127.0.0.1' })).note).toBeUndefined();
});

async function merge(saved: string[], set: string[], state = {}) {
  const former = { kept: {}, nodes: [], directives: (await adapt(...saved)).directives, ...state };
  const given = (await readDirectives({ set })).map(({ directive }) => directive);
  return mergeDirectives('dir', former as unknown as LocalCluster, given).map((words) => words.join(' '));
}

it('changes only the given directives of a kept cluster', async () => {
  expect(
    await merge(
      ['hz=17', 'slave-priority=1', 'user=a on', 'user=b on'],
      ['replica-priority=2', 'user=b off', 'appenddirname=appendonlydir'],
    ),
  ).toEqual(['hz 17', 'user a on', 'replica-priority 2', 'user b off', 'appenddirname appendonlydir']);
  await expect(merge([], ['hz=1'], { masterName: 'a' })).rejects.toThrow('directives differ');
});

it.each(['appendonly=no', 'appendfilename=a', 'appenddirname=a', 'cluster-databases=2'])(
  'refuses %s for a kept cluster',
  (word) => expect(merge(['cluster-databases=4'], [word])).rejects.toThrow('without its data'),
);

it('saves no password', async () => {
  const { directives } = await prepare(
    'requirepass=sesame',
    'masterauth=sesame',
    'user=app on >sesame',
    'tls-key-file-pass=sesame',
    'loadmodule=a.so PASSWORD sesame',
  );
  expect(savedDirectives(directives)).toEqual([
    ['user', 'app', 'on', expect.stringMatching(/^#\w{64}$/)],
    ['tls-key-file-pass', NOT_SAVED],
    ['loadmodule', NOT_SAVED],
  ]);
});

it('requires the password also beside an ACL file', async () => {
  writeFileSync(temp('users.acl'), 'user app on >other\r\n');
  expect((await prepare(`aclfile=${temp('users.acl')}`)).aclText).toMatch(
    /^user app on #\w{64}\nuser default on #\w{64} /,
  );
});

it('keeps the roles of an ACL file, and takes none for a user', async () => {
  writeFileSync(temp('users.acl'), 'role default +get\n');
  expect((await prepare(`aclfile=${temp('users.acl')}`)).aclText).toMatch(
    /^role default \+get\nuser default on #/,
  );
});

it('warns of open nodes, and refuses an address on which none listens', async () => {
  const open = { hasPassword: false, hasSentinels: false };
  const listening = { bind: ['127.0.0.1', '-::*'], announce: 'redis' };
  expect(await checkListening(listening, open)).toEqual([
    expect.stringContaining('on :: without a password'),
  ]);
  expect(await checkListening(listening, { ...open, hasPassword: true })).toEqual([]);
  await expect(checkListening({ announce: '::1' }, open)).rejects.toThrow('Add --bind ::1');
});

it.each(['appendonly=yes', 'save=1 1'])(
  'warns that the files of %s are not kept without --keep',
  async (word) => {
    const given = await readDirectives({ set: [word] });
    expect([true, false].map((keep) => adaptDirectives(given, { ...purpose, keep }).warnings)).toEqual([
      [],
      [expect.stringContaining('add --keep')],
    ]);
  },
);

it('refuses protected mode only at an address that is not loopback', () => {
  const refuse = (announce: string) => () =>
    refuseProtected({ bind: ['0.0.0.0'], announce }, [['protected-mode', 'yes']]);
  expect(refuse('10.0.0.1')).toThrow('protected-mode=no');
  expect(refuse('127.0.0.1')).not.toThrow();
});

it('advises a client certificate if the nodes require one', () => {
  const cluster = { tls: 'made', directives: [['tls-auth-clients', 'yes']] } as unknown as LocalCluster;
  expect(accessWords('dir', cluster)).toEqual(expect.arrayContaining(['--cert', '--key']));
});

it('lets --set replace the lines of a file, where a server would add to them', async () => {
  writeFileSync(temp('base.conf'), 'save 900 1\nuser a on\nuser b on');
  const given = await readDirectives({ config: [temp('base.conf')], set: ['save=60 1', 'user=b off'] });
  const { directives, note } = adaptDirectives(given, purpose);
  expect(directives.map((words) => words.join(' '))).toEqual(['user a on', 'save 60 1', 'user b off']);
  expect(note).toContain('save, user');
});

it('warns of nodes that their clients cannot use', async () => {
  const open = { hasPassword: false, hasSentinels: false };
  expect(
    await checkListening(
      { bind: ['0.0.0.0'], announce: 'box' },
      { ...open, directives: [['protected-mode', 'yes']] },
    ),
  ).toEqual([expect.stringContaining('only clients on loopback')]);
  expect(await checkListening({ bind: ['-127.0.0.2'], announce: 'localhost' }, open)).toEqual([
    expect.stringContaining('--bind 0.0.0.0'),
  ]);
  expect(await checkListening({ announce: 'localhost' }, open)).toEqual([]);
});

it('warns when a kept cluster gets a limit that evicts', () => {
  const cache = [
    ['maxmemory', '1mb'],
    ['maxmemory-policy', 'allkeys-lru'],
  ] as const;
  expect(evictionWarnings([cache[1]], cache)).toEqual([expect.stringContaining('evict')]);
  expect([...evictionWarnings(cache, cache), ...evictionWarnings([], [cache[0]])]).toEqual([]);
});

it('turns off an open default user of an ACL file for --user', async () => {
  writeFileSync(temp('users.acl'), 'user default on nopass ~* +@all\n');
  const { aclText } = await withUsers([['aclfile', temp('users.acl')]], { ...login, username: 'adm' });
  expect(aclText).toMatch(/^user default off\nuser adm on #/);
});

it('replaces the users of a kept cluster by an ACL file, since servers refuse both together', async () => {
  expect(await merge(['user=a on', 'hz=17'], ['aclfile=a'])).toEqual(['hz 17', 'aclfile a']);
});

it('warns if directives redirect clients to another machine', async () => {
  const directives = [
    ['cluster-announce-hostname', 'localhost'],
    ['cluster-preferred-endpoint-type', 'hostname'],
  ] as const;
  const nodes = { hasPassword: false, hasSentinels: false, directives };
  expect(await checkListening({ bind: ['-127.0.0.2'] }, nodes)).toEqual([
    expect.stringContaining('cluster-preferred-endpoint-type=ip'),
  ]);
  expect(await checkListening({}, nodes)).toEqual([]);
});

it.each(['nopass', `#${'0'.repeat(64)}`])(
  'gives the default user of a file the password for %s, and no more rights',
  async (rule) => {
    const { directives, note } = await adaptFile(`user default on ${rule} +@all -flushall`);
    expect([directives, note]).toEqual([
      [['user', 'default', 'on', '+@all', '-flushall', '>sesame']],
      expect.stringContaining('user'),
    ]);
  },
);
