import { expect, it } from 'vitest';
import { TextSocket } from '../../helpers/clients/text-socket.ts';
import { until } from '../../helpers/servers/servers.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';

it('A partial sync sends a write once that was not yet sent to the other replicas', async () => {
  await using server = await startStandalone('bundled', ['--repl-diskless-sync-delay', '0']);
  using first = await TextSocket.open(server.port);
  first.send('PSYNC ? -1\r\n');
  await until(() => first.received.includes('FULLRESYNC'), 'the backlog');
  const next = Number(await server.info('master_repl_offset')) + 1;
  const id = await server.info('master_replid');
  using second = await TextSocket.open(server.port);
  // In one turn of the event loop: the write still waits for its replicas when the sync begins.
  second.send(`CLIENT REPLY OFF\r\nINCR n\r\nPSYNC ${id} ${next}\r\n`);
  await until(() => second.received.includes('INCR'), 'the write');
  await server.client.text('INCR', 'last');
  await until(() => second.received.includes('last'), 'the last write');
  expect(second.received.match(/INCR\r\n\$\d\r\n\w+/g)).toEqual(['INCR\r\n$1\r\nn', 'INCR\r\n$4\r\nlast']);
});
