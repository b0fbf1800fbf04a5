/** Keeps the credentials of a profile from the addresses in a file that describes another cluster. */
import { withPool } from '../../context/open-pool.ts';
import { TribError } from '../../core/errors.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { atAddress } from '../../survey/named-node.ts';
import { survey } from '../../survey/survey.ts';
import type { Session } from '../session.ts';

type Member = { readonly id?: string; readonly address: Address };

/** Throws a TribError ("unsafe") unless a node of the file belongs to the profile's cluster. Contacts only that cluster. */
export async function refuseOtherCluster(
  nodes: readonly Member[],
  file: string,
  { cluster, connection }: Session,
): Promise<void> {
  const { profile, seeds } = cluster;
  if (profile === undefined) return;
  const isOwn = await withPool(connection, async (pool) => {
    const shares = async (members: readonly Member[]): Promise<boolean> => {
      if (nodes.some(({ id }) => id !== undefined && members.some((member) => member.id === id))) return true;
      const found = await Promise.all(nodes.map(({ address }) => atAddress(pool, members, address)));
      return found.flat().length > 0;
    };
    // Nodes that the profile lists need not answer yet.
    return (await shares(seeds.map((address) => ({ address })))) || shares((await survey(pool, seeds)).nodes);
  });
  if (isOwn) return;
  throw new TribError('unsafe', `No node in ${file} belongs to the cluster of @${profile.name}.`, {
    unchanged: true,
    hint: 'Name the profile of its cluster, or give connection flags instead.',
  });
}
