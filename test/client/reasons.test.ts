import { expect, it } from 'vitest';
import { asFailure, ProtectedMode, ReplyError, refusal, refusalWithCause } from '../../src/client/command.ts';
import { doubtsAddress } from '../../src/client/dial.ts';
import { NodeClient } from '../../src/client/node-client.ts';
import { type ClientOptions, defaultClientOptions } from '../../src/client/options.ts';
import { tlsFailure } from '../../src/client/tls.ts';
import { systemClock } from '../../src/core/clock.ts';
import { TribError } from '../../src/core/errors.ts';
import { reasons } from '../../src/core/reasons.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

const address = { host: '127.0.0.1', port: 7000 };
const node = '127.0.0.1:7000';

function failureWith(options: Partial<ClientOptions>): Promise<TribError> {
  const client = new NodeClient(address, { ...defaultClientOptions, ...options }, systemClock);
  return client.connect().then(() => expect.unreachable(), asFailure);
}

it.each([
  ['NOAUTH Authentication required.', 'password-missing'],
  ['WRONGPASS invalid username-password pair', 'wrong-password'],
  ['NOPERM this user has no permissions', 'access-denied'],
  ['LOADING Redis is loading the dataset in memory', 'node-not-ready'],
  ['ERR something else', 'failed'],
])('the reply %s has the reason %s', (text, reason) => {
  for (const convert of [refusal, refusalWithCause])
    expect(convert(address, ['INFO'], new ReplyError(text))).toMatchObject({ reason, node });
});

it.each(['CERT_HAS_EXPIRED', 'ERR_SSL_WRONG_VERSION_NUMBER'])('%s is a failure of TLS', (code) => {
  expect(tlsFailure(address, Object.assign(new Error(), { code }))).toMatchObject({
    reason: 'tls-failed',
    node,
  });
});

it('protected mode does not pass', () => {
  expect(reasons[new ProtectedMode(address).reason].passes).toBe(false);
});

it('a refused connection doubts the address, also inside another error', async () => {
  const error = new TribError('connect', 'No node answers.', (await failureWith({})).asCause);
  expect(error).toMatchObject({ reason: 'connection-refused', node });
  expect(error.remedies.map(doubtsAddress)).toEqual([true]);
});

it('a proxy that refuses says nothing about the node', async () => {
  expect(await failureWith({ proxy: { ...address, port: 1080 } })).toMatchObject({
    message: 'Cannot connect to the proxy 127.0.0.1:1080: connection refused.',
    reason: 'unreachable',
    node: undefined,
  });
});
