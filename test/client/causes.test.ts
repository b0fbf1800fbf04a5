/** The advice for a failed connection follows from its cause. */
import { Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { asFailure } from '../../src/client/command.ts';
import { defaultClientOptions } from '../../src/client/options.ts';
import { ClientPool } from '../../src/client/pool.ts';
import { systemClock } from '../../src/core/clock.ts';
import { systemNetwork } from '../../src/core/network.ts';
import { survey } from '../../src/survey/survey.ts';
import { listen } from '../helpers/fakes/listen.ts';
import { trib } from '../helpers/programs/run.ts';

/** Lets every connection fail with the code, without a packet. Without a code, it never comes about. */
function failWith(code?: string): void {
  const spy = vi.spyOn(systemNetwork, 'connect').mockImplementation(() => {
    const socket = Object.assign(new Socket(), { connecting: true });
    if (code !== undefined) socket.destroy(Object.assign(new Error(code), { code }));
    return socket;
  });
  onTestFinished(() => spy.mockRestore());
}

async function hintFor(...words: string[]): Promise<string> {
  const { stdout } = await trib(['check', ...words, '--json']);
  return JSON.parse(stdout).error.hint;
}

/** Surveys in this process, where `failWith` applies. */
async function hintAt(ports: readonly number[], proxyPort?: number): Promise<string | undefined> {
  const at = (port: number) => ({ host: '127.0.0.1', port });
  const proxy = proxyPort === undefined ? undefined : at(proxyPort);
  const options = { ...defaultClientOptions, proxy, connectTimeoutMs: 50, retryTimeoutMs: 0 };
  const pool = new ClientPool(options, systemClock);
  onTestFinished(() => pool.close());
  return (await survey(pool, ports.map(at)).then(() => expect.unreachable(), asFailure)).hint;
}

it.each([
  ['ENOTFOUND', /^Check the spelling of the host name[^\n]*$/],
  ['EAI_AGAIN', /^Check the spelling of the host name[^\n]*$/],
  ['ENETUNREACH', /^Is the host up, and in a network[^\n]*$/],
  ['EHOSTUNREACH', /^Is the host up, and in a network[^\n]*$/],
  ['ETIMEDOUT', /^Is the host up, and does its firewall[^\n]*$/],
  [undefined, /^Is the host up, and does its firewall[^\n]*$/],
])('%s has the same advice for a node, for several, and for a proxy', async (code, advice) => {
  failWith(code);
  expect(await hintAt([7000])).toMatch(advice);
  expect(await hintAt([7000, 7001])).toMatch(advice);
  expect(await hintAt([7000], 1080)).toMatch(advice);
});

it('Only a refused connection asks whether the process runs', async () => {
  failWith('ECONNREFUSED');
  expect(await hintAt([7000])).toMatch(/^Is the node running/);
  expect(await hintAt([7000, 7001])).toMatch(/^Check that the nodes are running/);
  expect(await hintAt([7000], 1080)).toMatch(/^Is the proxy running/);
});

it('Several ports that ignore a TLS handshake are suspected to be plain', async () => {
  await using one = await listen();
  await using other = await listen();
  const seeds = `127.0.0.1:${one.port},127.0.0.1:${other.port}`;
  expect(await hintFor(seeds, '--tls', '--connect-timeout', '1s')).toMatch(
    /^Is the port one for TLS\?[^\n]*$/,
  );
});

it.each(['resetAndDestroy', 'end'] as const)(
  'A port that ends each connection by %s, with or without TLS, is not advised --tls',
  async (end) => {
    await using port = await listen((socket) => socket.once('data', () => socket[end]()));
    expect(await hintFor(`127.0.0.1:${port.port}`)).toMatch(/^Something accepts connections[^\n]*$/);
    expect(await hintFor(`127.0.0.1:${port.port}`, '--tls')).toMatch(
      /^Something accepts connections.*\nIs the port one for TLS\?/,
    );
  },
);

it('A proxy that ignores the greeting of SOCKS says nothing about the node', async () => {
  await using proxy = await listen();
  const words = ['--proxy', `socks5://127.0.0.1:${proxy.port}`, '--connect-timeout', '1s'];
  expect(await hintFor('127.0.0.1:7000', ...words)).toMatch(/^Is this the port of a SOCKS5 proxy/);
});
