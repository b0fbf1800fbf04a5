/** Reads the topology file of --zones, or of the profile. */

import { string } from '@oclif/core/flags';
import { nameOfFile } from '../../cli/files/named-file.ts';
import type { Session } from '../../cli/session.ts';
import { writeWarning } from '../../cli/views/marks.ts';
import type { Zones } from '../../cluster/model/zones.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';

export const zonesFlags = {
  zones: string({ summary: 'Take the zone of each node from this topology file.', helpValue: 'FILE' }),
};

/** Throws a TribError ("usage"). */
export async function zonesIn(path: string): Promise<Zones> {
  if (path === '') throw new TribError('usage', '--zones needs the name of a topology file.');
  const { nodes } = await (await import('./file.ts')).layoutIn(path);
  const file = nameOfFile(path);
  if (nodes.some(({ zone }) => zone)) return { nodes, file };
  throw new TribError('usage', `No node in ${file} has a zone.`, {
    hint: 'Write each node as: - { address: "10.0.1.1:6379", zone: eu-1a }',
  });
}

/**
 * Adds the zones to the options of the session. Throws a TribError ("usage"), but for the file of a profile only if the
 * command `choosesNodes` by zone: a lost file must not block the commands that an outage needs.
 */
export async function withZonesFile(
  session: Session,
  flags: { readonly zones?: string | undefined },
  { choosesNodes = false } = {},
): Promise<Session> {
  const { profile } = session.cluster;
  const path = flags.zones ?? profile?.settings.zones;
  if (path === undefined) return session;
  try {
    return { ...session, connection: { ...session.connection, zones: await zonesIn(path) } };
  } catch (error) {
    if (!(error instanceof TribError) || flags.zones !== undefined) throw error;
    const zones = `the zones of @${profile?.name}`;
    if (choosesNodes)
      throw new TribError('usage', say`This command needs ${zones}: ${error.text}`, error.asCause);
    writeWarning(say`Continuing without ${zones}: ${error.text}`, session);
    return session;
  }
}
