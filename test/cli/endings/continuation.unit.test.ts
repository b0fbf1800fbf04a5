import { describe, expect, it } from 'vitest';
import { lineWithAccess } from '../../../src/cli/access/advised-access.ts';
import { accessOf } from '../../../src/cli/access/connection.ts';
import { parseCluster } from '../../../src/cli/access/seeds.ts';
import { commandToContinue } from '../../../src/cli/endings/continuation.ts';
import { tlsOf } from '../../../src/cli/flags/tls.ts';
import { advice } from '../../../src/core/advice.ts';
import { commandLine } from '../../../src/core/render.ts';
import { itOnPosix } from '../../helpers/programs/posix.ts';

const seeds = '127.0.0.1:7000';
const flags = { tls: true, insecure: true, cacert: '/my files/ca.crt', sni: 'node' };

describe('the command line to continue', () => {
  itOnPosix('contains the connection flags, quoted for a shell', () => {
    const cluster = { addresses: [], settings: { ...flags, user: "o'neill" } };
    expect(lineWithAccess(commandToContinue(seeds, undefined, []), { cluster })).toBe(
      "trib resume 127.0.0.1:7000 --yes --user 'o'\\''neill' --tls --insecure --cacert '/my files/ca.crt' --sni node",
    );
    expect(commandLine(commandToContinue(seeds, 'plan.json', []))).toBe('trib apply plan.json --yes');
  });

  it('contains --tls if a URL requested TLS', async () => {
    const { sides } = await accessOf({ insecure: true }, await parseCluster(['rediss://a:1']));
    expect(lineWithAccess(advice`trib check`, sides)).toBe('trib check a:1 --tls --insecure');
  });

  it.each([
    [{ tls: false, insecure: true }, '--insecure needs --tls.'],
    [{ tls: false, insecure: false, sni: 'x' }, '--sni needs --tls.'],
    [{ tls: true, insecure: false, key: 'x' }, '--cert and --key must be used together.'],
  ])('TLS flags conflict: %j', async (given, message) => {
    await expect(tlsOf(given)).rejects.toThrow(message);
  });
});

describe('the command that releases a locked cluster', () => {
  const sides = {
    cluster: { addresses: ['new:1'], settings: { user: 'of-new' } },
    source: { addresses: ['old:1'], settings: { user: 'of-old' } },
  };

  it.each(['old', 'new'])('has the login of that cluster: %s', (host) => {
    expect(lineWithAccess(advice`trib sync --from ${host}:1 --release`, sides)).toBe(
      `trib sync --from ${host}:1 --from-user of-${host} --release`,
    );
  });
});

it('the URL of a source names its whole login', async () => {
  const source = await parseCluster(['redis://:secret@a:1']);
  const { connection } = await accessOf({ 'from-user': 'ops' }, { seeds: [] }, { source });
  expect(connection.sourceCredentials).toEqual({ username: undefined, password: 'secret' });
});

describe('--separate-volumes', () => {
  const settings = { 'separate-volumes': true };

  it('comes from a profile, whose name stands for it in advice', async () => {
    const named = await parseCluster([seeds]);
    const profile = { name: 'prod', addresses: named.seeds, settings };
    const { connection, sides } = await accessOf({}, { ...named, profile });
    expect(connection.separateVolumes).toBe(true);
    expect(lineWithAccess(advice`trib check`, sides)).toMatch(/^trib check .prod$/);
  });
});
