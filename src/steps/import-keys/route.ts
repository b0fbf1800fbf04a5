/**
 * The source of an import sends its keys to the addresses that the masters announce. If a tunnel separates trib from
 * either side, these may lead from the source to other servers.
 */

import { asFailure, ifFailed } from '../../client/command.ts';
import type { Peer } from '../../client/peer.ts';
import { ClientPool } from '../../client/pool.ts';
import { OtherServer } from '../../client/proof.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { formatAddress, isLoopback, mention, sameAddress } from '../../protocol/text/addresses.ts';
import { infoNumber } from '../../protocol/text/info.ts';
import { isRoutable } from '../../protocol/text/ips.ts';
import type { KeyRouter } from '../../survey/key-router.ts';
import { probeFromOutside } from '../../transfer/migrate/probe-port.ts';
import { askSourceInfo } from '../../transfer/source.ts';

/** An announced address often leads nowhere from this host. */
const strangerTimeoutMs = 1000;

export interface Route {
  readonly source: Peer;
  readonly sources: ClientPool;
  readonly masters: readonly Peer[];
  readonly router: KeyRouter;
  readonly pool: ClientPool;
}

/**
 * True if the source may see another network than trib, so that the route must be tried with a copy of a key. Throws a
 * TribError ("unsafe") if trib itself can tell that it is wrong.
 */
export async function isInDoubt({ source, sources, masters, router, pool }: Route): Promise<boolean> {
  const { proxy } = sources.options;
  const [ours, theirs] = [pool.options.proxy, proxy].map((each) => each && formatAddress(each));
  const announced = masters.map((master) => ({
    id: master.id,
    address: router.announced(master) ?? master.address,
  }));
  const port = infoNumber(await askSourceInfo(sources, source), 'tcp_port') ?? source.address.port;
  if (port !== source.address.port) return true;
  const unproven = announced.filter(
    (master) => ours !== theirs || !sameAddress(master.address, pool.addressOf(master)),
  );
  const own = new ClientPool({ ...pool.options, proxy, connectTimeoutMs: strangerTimeoutMs }, pool.clock);
  const answers = unproven.map((master) => own.at(master).connect(strangerTimeoutMs).catch(asFailure));
  const other = (await Promise.all(answers).finally(() => own.close())).find(
    (answer) => answer instanceof OtherServer,
  );
  if (other !== undefined) throw wrongRoute(other.text, 'No key was sent.');
  // A forwarded port may have the number of the original.
  return (
    unproven.length > 0 ||
    isLoopback(source.address.host) !== announced.some(({ address }) => isLoopback(address.host))
  );
}

/** Behind a firewall, MIGRATE would block the source for its whole timeout, with a part of its keys gone. Throws a TribError. */
export async function refuseClosedPorts(
  { source, sources, masters, router, pool }: Route,
  database: number,
): Promise<void> {
  for (const master of masters) {
    const listed = router.announced(master) ?? master.address;
    if (!isRoutable(listed.host)) continue;
    const reason = await probeFromOutside(
      sources.at(source).in(database),
      pool.at(master),
      listed,
      pool.clock,
    ).catch(ifFailed(undefined));
    if (reason === undefined) continue;
    throw new TribError(
      'timeout',
      say`${mention(source.address)} cannot send keys to ${mention(listed)}: ${reason}.`,
      {
        hint: 'No key was sent. Open that port to the source, or use trib sync --once, which carries the keys through its own connections.',
      },
    );
  }
}

export function wrongRoute(evidence: Text, consequence: string): TribError {
  return new TribError('unsafe', say`The source would send its keys to the wrong server. ${evidence}`, {
    hint: `${consequence} Use trib sync --once, which carries the keys through its own connections.`,
  });
}
