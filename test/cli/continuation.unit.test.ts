import { describe, expect, it } from 'vitest';
import { commandToContinue } from '../../src/cli/continuation.ts';
import { tlsOf, tlsWords } from '../../src/cli/tls-flags.ts';
import type { Plan } from '../../src/plan/plan.ts';

const plan = { seed: { host: '127.0.0.1', port: 7000 } } as Plan;
const flags = { tls: true, insecure: true, cacert: '/my files/ca.crt', sni: 'node' };

describe('the command line to continue', () => {
  it('contains the connection flags, quoted for a shell', () => {
    expect(commandToContinue(plan, undefined, ['--user', "o'neill", ...tlsWords(flags, false)])).toBe(
      "trib resume 127.0.0.1:7000 --yes --user 'o'\\''neill' --tls --insecure --cacert '/my files/ca.crt' --sni node",
    );
    expect(commandToContinue(plan, 'plan.json', [])).toBe('trib apply plan.json --yes');
  });

  it('contains --tls if a URL requested TLS', () => {
    expect(tlsWords({ tls: false, insecure: false }, true)).toEqual(['--tls']);
    expect(tlsWords({ tls: false, insecure: false }, false)).toEqual([]);
  });

  it.each([
    [{ tls: false, insecure: true }, '--insecure needs --tls.'],
    [{ tls: false, insecure: false, sni: 'x' }, '--sni needs --tls.'],
    [{ tls: true, insecure: false, key: 'x' }, '--cert and --key must be used together.'],
  ])('TLS flags conflict: %j', async (given, message) => {
    await expect(tlsOf(given, false)).rejects.toThrow(message);
  });
});
