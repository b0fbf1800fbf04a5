import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { clusterOf, takeCluster } from '../../../src/cli/access/seeds.ts';
import { readProfile } from '../../../src/cli/profiles/file.ts';
import { formatAddress } from '../../../src/protocol/text/addresses.ts';
import { itOnPosix } from '../../helpers/programs/posix.ts';
import { trib } from '../../helpers/programs/run.ts';
import { simulated } from '../../sim/world/vitest.ts';

let dir: string;
let file: string;

beforeEach(() => {
  dir = realpathSync(mkdtempSync(join(tmpdir(), 'trib-profiles-')));
  mkdirSync(join(dir, 'trib'));
  file = join(dir, 'trib', 'profiles.yaml');
  vi.stubEnv('XDG_CONFIG_HOME', dir);
  vi.stubEnv('TRIB_DIR', join(dir, 'local'));
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(dir, { recursive: true });
});

const text = `# Our clusters
profiles:
  prod:   # the big one
    addresses:
      - 10.0.0.1:6379
      - 10.0.0.2:6379
    tls: yes
    cacert: certs/ca.crt
    cert: ~/ops.crt
    key: /etc/ops.key
    connect-timeout: 500ms
`;

describe('the file of profiles', () => {
  simulated();

  it.each([
    ['as it is', Buffer.from(text)],
    ['with CRLF and a byte-order mark', Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`)],
    ['in UTF-16', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['with no-break spaces and no last line end', Buffer.from(text.trim().replaceAll('  ', '\u00a0\u00a0'))],
  ])('is read %s', async (_, bytes) => {
    writeFileSync(file, bytes);
    const prod = await readProfile('prod');
    expect(prod.addresses.map(formatAddress)).toEqual(['10.0.0.1:6379', '10.0.0.2:6379']);
    expect(prod.settings).toEqual({
      tls: true,
      cacert: join(dir, 'trib', 'certs', 'ca.crt'),
      cert: join(homedir(), 'ops.crt'),
      key: resolve(dir, '/etc/ops.key'),
      'connect-timeout': 0.5,
    });
  });

  it.each([
    ['    usr: ops', 'unknown field "usr"'],
    ['    password: hunter2', 'never holds a password'],
    ['    pass-command: echo hunter2', 'never holds a password'],
    ['    proxy: socks5://u:hunter2@a:1', 'never holds the login'],
    ['    insecure: perhaps', '"insecure" must be true or false'],
    ['    user:ops', 'the space after a colon is missing'],
    ['  other: { pass-command:echo hunter2 }', 'missing space after "pass-command:"'],
    ['\tuser: ops', 'a tab is used'],
    ['  other: { addresses: "redis://u:hunter2@a:1" }', 'never holds a password'],
    ['  other: { addresses: host }', '"host" is not an address'],
    ['  other: { user: ops }', 'needs at least one address'],
    ['  other: { addresses: "a:1", cacert: x }', 'cacert needs tls'],
    ['  local: { addresses: "a:1" }', 'reserved'],
  ])('is refused with the line and the cause: %s', async (line, cause) => {
    writeFileSync(file, `${text}${line}\n`);
    const { message, hint } = await readProfile(/^ {2}(\w+)/.exec(line)?.[1] ?? 'prod').then(
      () => expect.unreachable(),
      (error) => error,
    );
    expect(message).toContain(`${file}, line 12: `);
    expect(message).toContain(cause);
    expect(message + hint).not.toContain('hunter2');
  });

  it('may have a faulty profile, which blocks only itself and can be removed', async () => {
    writeFileSync(file, `${text}  staging: { adresses: "a:1" }\n`);
    expect((await clusterOf(['@prod'])).seeds).toHaveLength(2);
    const list = () => trib(['profile', 'list', '--quiet']);
    expect(await list()).toMatchObject({ stdout: '@prod\n', stderr: expect.stringContaining('@staging') });
    expect((await trib(['profile', 'remove', 'staging'])).code).toBe(0);
    expect(await list()).toMatchObject({ stdout: '@prod\n', stderr: '' });
  });

  it('of the manual is read', async () => {
    const page = readFileSync(join(import.meta.dirname, '../../../docs/connect.md'), 'utf8');
    writeFileSync(file, /```yaml\n(.*?)```/s.exec(page)?.[1] ?? '');
    expect((await readProfile('prod')).settings).toMatchObject({
      user: 'ops',
      cacert: join(dir, 'trib', 'ca.crt'),
    });
  });

  itOnPosix('keeps its comments, line ends and link when a profile is added and removed', async () => {
    const real = join(dir, 'shared.yaml');
    writeFileSync(real, text.replaceAll('\n', '\r\n'));
    symlinkSync(real, file);
    expect((await trib(['profile', 'add', 'new', 'a:1,b:2', '--user', 'ops'])).code).toBe(0);
    expect((await trib(['profile', 'add', 'new', 'c:3'])).stderr).toContain('add --replace');
    const listed = JSON.parse((await trib(['profile', 'list', '--json'])).stdout).profiles;
    expect(listed[0].cacert).toBe(join(dir, 'certs', 'ca.crt'));
    expect(listed[1]).toEqual({ name: 'new', addresses: ['a:1', 'b:2'], user: 'ops' });
    expect((await trib(['profile', 'remove', '@new'])).code).toBe(0);
    expect(lstatSync(file).isSymbolicLink()).toBe(true);
    expect(readFileSync(real, 'utf8')).toMatch(/^# Our clusters\r\n.*# the big one\r\n.*500ms\r\n$/s);
  });
});

it('a file or folder whose name begins with @ is no profile', async () => {
  writeFileSync(join(dir, '@layout'), '');
  mkdirSync(join(dir, '@backup'));
  expect((await trib(['diff', '@layout'], { cwd: dir })).stderr).toContain(
    '@layout, line 1: the file is empty',
  );
  const { stderr } = await trib(['restore', '@backup', 'nowhere'], { cwd: dir });
  expect(stderr).toContain('"nowhere" is not an address');
});

describe('a command line without an address', () => {
  simulated();

  const seedsOf = async (nodes: string[]) => (await clusterOf([], { nodes })).seeds.map(formatAddress);

  it('takes the addresses of its nodes, then TRIB_CLUSTER', async () => {
    expect(await seedsOf(['all', 'a:1'])).toEqual(['a:1']);
    expect(await seedsOf(['7000', '8f30'])).toEqual(['127.0.0.1:7000']);
    await expect(seedsOf(['8f30'])).rejects.toThrow('Missing HOST:PORT');
    vi.stubEnv('TRIB_CLUSTER', 'b:2');
    expect(await seedsOf(['7000'])).toEqual(['b:2']);
    expect(await seedsOf(['a:1'])).toEqual(['a:1']);
  });

  it('uses the profile of TRIB_CLUSTER only for its own addresses', async () => {
    writeFileSync(file, text);
    vi.stubEnv('TRIB_CLUSTER', '@prod');
    expect((await clusterOf([], { nodes: ['10.0.0.2:6379'] })).profile?.name).toBe('prod');
    expect((await clusterOf([], { nodes: ['10.9.9.9:6379'] })).profile).toBeUndefined();
    expect((await clusterOf(['10.9.9.9:6379'])).profile).toBeUndefined();
  });

  it('never takes a lone host:port for the node to remove', async () => {
    vi.stubEnv('TRIB_CLUSTER', 'b:2');
    expect((await takeCluster(['a:1'], 1)).rest).toEqual([]);
    expect((await takeCluster(['8f30'], 1)).rest).toEqual(['8f30']);
    expect((await takeCluster(['7003'], 1)).rest).toEqual(['7003']);
  });
});
