/**
 * Chooses ports for nodes on this machine. Each node of a cluster needs a client port and the bus port 10000 above it.
 * A port is probed by listening on it, so another program can still take it afterwards.
 */
import { TribError } from './errors.ts';
import { systemNetwork } from './network.ts';
import type { Random } from './random.ts';

/** Distance of the bus port from the client port, unless cluster-port is set. Source: Redis cluster.h CLUSTER_PORT_INCR. */
export const BUS_PORT_OFFSET = 10_000;

/**
 * Range of random client ports. With their bus ports, they are below the ephemeral ports (from 32768), so that no
 * outgoing connection takes one between the probe and the start.
 */
export const randomPorts = { first: 10_000, count: 12_000 };
export const highestPort = 65_535;

export const otherPortHint = 'Choose another --port, or --port 0 for free ones.';

export function isPortFree(port: number, host = '127.0.0.1'): Promise<boolean> {
  return new Promise((resolve) => {
    const server = systemNetwork.createServer({});
    server.once('error', () => resolve(false));
    server.listen({ port, host, exclusive: true }, () => server.close(() => resolve(true)));
  });
}

/**
 * Returns `count` ports starting at `first`. `hasBus`: the nodes need bus ports too. Throws a TribError that names the
 * first port in use.
 */
export async function portsFrom(
  first: number,
  count: number,
  hasBus = true,
  host = '127.0.0.1',
): Promise<number[]> {
  if (!hasBus && first + count - 1 > highestPort)
    throw new TribError('usage', `Port ${first + count - 1} is too high.`, {
      hint: 'Choose a lower --port.',
    });
  if (hasBus && first + count - 1 + BUS_PORT_OFFSET > highestPort) {
    throw new TribError(
      'usage',
      `Ports ${first} to ${first + count - 1} are too high: the bus ports are 10000 above them.`,
      {
        hint: `Use --port ${highestPort - BUS_PORT_OFFSET - count + 1} or lower, or --port 0 for free ones.`,
      },
    );
  }
  const ports = Array.from({ length: count }, (_, index) => first + index);
  const requireFree = async (port: number, what: string): Promise<void> => {
    if (await isPortFree(port, host)) return;
    throw new TribError('failed', `The ${what} ${port} on ${host} is taken by another program.`, {
      reason: 'port-taken',
      hint: otherPortHint,
    });
  };
  for (const port of ports) {
    await requireFree(port, 'port');
    if (hasBus) await requireFree(port + BUS_PORT_OFFSET, 'bus port');
  }
  return ports;
}

/** Returns `count` random ports that are free, as are their bus ports. */
export async function freePorts(count: number, random: Random): Promise<number[]> {
  const found = new Set<number>();
  for (let tries = 0; tries < 100 * count && found.size < count; tries++) {
    const port = randomPorts.first + random.below(randomPorts.count);
    if (found.has(port)) continue;
    // The client port of one node must not be the bus port of another.
    if (found.has(port - BUS_PORT_OFFSET) || found.has(port + BUS_PORT_OFFSET)) continue;
    if ((await isPortFree(port)) && (await isPortFree(port + BUS_PORT_OFFSET))) found.add(port);
  }
  if (found.size < count) throw new TribError('failed', `No ${count} free ports were found on 127.0.0.1.`);
  return [...found].sort((a, b) => a - b);
}
