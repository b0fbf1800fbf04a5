// Delays every request to servers on this machine, to simulate the round trip of a network. Arguments: the delay in
// ms between servers, that of other clients, then the ports of the servers. Prints the ports of the proxies in the same
// order. Exits when standard input ends.
import { connect, createServer } from 'node:net';

const [nodesMs, toolMs, ...ports] = process.argv.slice(2).map(Number);

const listening = ports.map(
  (port) =>
    new Promise((resolve) => {
      const server = createServer({ noDelay: true }, (client) => {
        const upstream = connect({ host: '127.0.0.1', port, noDelay: true });
        let delayMs;
        // Timers with the same delay fire in the order in which they were set, so bytes stay in order.
        client.on('data', (bytes) => {
          delayMs ??= bytes.includes('RESTORE-ASKING') ? nodesMs : toolMs;
          setTimeout(() => upstream.write(bytes), delayMs);
        });
        client.on('close', () => setTimeout(() => upstream.destroy(), delayMs));
        upstream.pipe(client);
        for (const [socket, other] of [
          [client, upstream],
          [upstream, client],
        ]) {
          socket.on('error', () => other.destroy());
        }
      });
      server.listen(0, '127.0.0.1', () => resolve(server.address().port));
    }),
);
process.stdout.write(`${JSON.stringify(await Promise.all(listening))}\n`);
process.stdin.resume();
process.stdin.once('end', () => process.exit(0));
