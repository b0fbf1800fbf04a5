/** Samples keys that a plan leaves in place. They show how fast the keys of this cluster vanish by themselves. */
import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import type { Context } from '../../context/context.ts';
import { sampleSize } from '../../guards/spot-check.ts';
import { slotsOfPlan } from '../../plan/slots-of-plan.ts';
import { type Facts, isWritten, type Server, serversOf } from '../../preflight/facts.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { infoDatabases } from '../../protocol/text/info.ts';
import {
  askPresence,
  commandsOfPresence,
  expiringHashesOn,
  type Presence,
  type SeenKey,
  unseen,
} from '../../survey/key-presence.ts';
import { sampleDatabase } from '../../survey/key-samples.ts';

/** With fewer keys in the plan, no comparison could decide anything. */
const fewestKeys = 200;

export type StayingKeys = ReadonlyMap<Server, readonly SeenKey[]>;

export async function sampleStayingKeys(
  { plan, flows }: Facts,
  { pool, pace }: Context,
): Promise<StayingKeys> {
  const written = flows.filter((flow) => isWritten(flow) && flow.way !== 'sync');
  if (written.reduce((sum, { keys }) => sum + keys, 0) < fewestKeys) return new Map();
  const moving = slotsOfPlan(plan);
  const servers = serversOf(written).filter(({ id }) => id !== '');
  const samples = servers.map(async (server): Promise<[Server, readonly SeenKey[]]> => {
    const [counted] = infoDatabases(server.info);
    if (counted === undefined) return [server, []];
    const client = pool.at(server);
    const hashes = expiringHashesOn(server.info);
    pace?.throttle.noteOwn(client, ['SCAN', ...commandsOfPresence(hashes)]);
    const drawing = sampleDatabase(client, counted, Math.ceil(sampleSize / servers.length));
    const { keys } = await drawing.catch(ifFailed({ keys: [] }));
    const staying = keys.filter((key) => !moving.has(keySlot(key.latin1Slice())));
    const found = await askPresence(client, unseen(staying, counted.database), pool.clock, false, hashes);
    return [server, found.present];
  });
  return new Map(await Promise.all(samples));
}

export function checkStayingKeys(staying: StayingKeys, pool: ClientPool): Promise<Presence[]> {
  return Promise.all([...staying].map(([server, keys]) => askPresence(pool.at(server), keys, pool.clock)));
}
