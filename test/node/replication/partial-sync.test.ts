import { connect } from 'node:net';
import { expect, it } from 'vitest';
import { until } from '../../helpers/servers/servers.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';

/** Sends lines to the server, and returns a function for the bytes received so far. */
function listen(port: number, ...lines: readonly string[]): { readonly text: () => string; close(): void } {
  const socket = connect({ port, host: '127.0.0.1' });
  let received = '';
  socket.on('data', (chunk) => {
    received += chunk.toString('latin1');
  });
  socket.write(lines.map((line) => `${line}\r\n`).join(''));
  return { text: () => received, close: () => socket.destroy() };
}

it('A partial sync sends a write once that was not yet sent to the other replicas', async () => {
  const server = await startStandalone('bundled', ['--repl-diskless-sync-delay', '0']);
  const first = listen(server.port, 'PSYNC ? -1');
  try {
    await until(() => first.text().includes('FULLRESYNC'), 'the backlog');
    const next = Number(await server.info('master_repl_offset')) + 1;
    const id = await server.info('master_replid');
    // In one turn of the event loop: the write still waits for its replicas when the sync begins.
    const second = listen(server.port, 'CLIENT REPLY OFF', 'INCR n', `PSYNC ${id} ${next}`);
    await until(() => second.text().includes('INCR'), 'the write');
    await server.client.text('INCR', 'last');
    await until(() => second.text().includes('last'), 'the last write');
    second.close();
    expect(second.text().match(/INCR\r\n\$\d\r\n\w+/g)).toEqual(['INCR\r\n$1\r\nn', 'INCR\r\n$4\r\nlast']);
  } finally {
    first.close();
    await server.stop();
  }
});
