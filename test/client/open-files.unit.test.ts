import { Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { dial } from '../../src/client/dial.ts';
import { systemClock } from '../../src/core/clock.ts';
import { systemNetwork } from '../../src/core/network.ts';
import { silenceOf } from '../../src/survey/outage.ts';

const address = { host: '127.0.0.1', port: 1 };

it.each([undefined, address])(
  'does not blame a node for too many open files, with the proxy %j',
  async (proxy) => {
    const connect = vi
      .spyOn(systemNetwork, 'connect')
      .mockImplementation(() => new Socket().destroy(Object.assign(new Error('EMFILE'), { code: 'EMFILE' })));
    onTestFinished(() => connect.mockRestore());
    const options = { tls: undefined, proxy, connectTimeoutMs: 60_000 };
    const error = await dial(address, systemClock, options).catch((thrown) => thrown);
    expect(error).toMatchObject({ node: undefined, hint: expect.stringContaining('ulimit -n') });
    expect(() => silenceOf(address, error)).toThrow('limit of open files');
  },
);
