import { connect } from 'node:net';
import { expect, it } from 'vitest';
import { BusLink } from '../../../../src/node/cluster/bus/link.ts';
import { TcpLinks, type TcpLinksOptions } from '../../../../src/node/cluster/bus/tcp-links.ts';
import { listen } from '../../../helpers/fakes/listen.ts';

it('TcpLinks drops a node that accepts the connection but never completes the TLS handshake', async () => {
  await using silent = await listen();
  const tls: TcpLinksOptions['tls'] = {
    acceptor: () => ({ accept: () => {}, close: () => {} }),
    dial: (_, target) => ({ socket: connect(target), isTls: true, readyEvent: 'secureConnect' }),
  };
  const link = new BusLink(undefined, 0);
  const ended = new Promise<boolean>((resolve) => {
    const links = new TcpLinks(
      {
        accepted: () => link,
        connected: () => resolve(true),
        disconnected: (_, wasConnected) => resolve(wasConnected),
        receivedLight: () => {},
        read: () => {},
        received: () => {},
      },
      {
        log: () => {},
        tls,
        speaksTls: () => true,
        sourceAddress: () => '',
        nodeTimeoutMs: () => 100,
        accepted: () => {},
      },
    );
    links.dial('127.0.0.1', silent.port, link);
  });
  expect(await ended).toBe(false);
});
