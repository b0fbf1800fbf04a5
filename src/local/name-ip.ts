/** Chooses the IP address that nodes list beside an announced name. Clients that read CLUSTER NODES connect to that. */
import { lookup } from 'node:dns/promises';
import { networkInterfaces } from 'node:os';
import { ifSystemError } from '../core/expected-errors.ts';
import { isLoopback } from '../protocol/text/addresses.ts';
import { announcedName, hostOfNodes, isExposed, type Listening, LOOPBACK, listensOn } from './listening.ts';

/** Undefined if the first address of `bind` is to be used. */
export async function findNameIp({ bind, announce }: Listening): Promise<string | undefined> {
  const name = announcedName({ announce });
  if (name === undefined || !isExposed({ bind }) || !isLoopback(hostOfNodes({ bind }))) return undefined;
  const own = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .filter(({ address, scopeid }) => !isLoopback(address) && !scopeid)
    .sort((a, b) => Number(a.internal) - Number(b.internal));
  return chooseNameIp({ bind }, await ipsOfName(name), ipsOf(own));
}

/** Empty if the name does not resolve. */
export async function ipsOfName(name: string): Promise<string[]> {
  return ipsOf(await lookup(name, { all: true }).catch(ifSystemError([])));
}

function ipsOf(all: readonly { address: string }[]): string[] {
  return all.map(({ address }) => address);
}

/** The nodes reach each other there, so it is one of `own`, even if the name resolves elsewhere or only at the clients. */
export function chooseNameIp(
  listening: Listening,
  resolved: readonly string[],
  own: readonly string[],
): string | undefined {
  const usable = own.filter((ip) => listensOn(listening, ip));
  // Debian gives the name of a machine 127.0.1.1, although other machines use that name too.
  const isLocalhost = resolved.includes(LOOPBACK) || resolved.includes('::1');
  return usable.find((ip) => resolved.includes(ip)) ?? (isLocalhost ? undefined : usable[0]);
}
