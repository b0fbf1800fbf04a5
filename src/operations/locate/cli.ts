/** Runs `trib locate`. */
import { takeSeeds } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { eventLine } from '../../cli/views/data.ts';
import { exitCodes, TribError } from '../../core/errors.ts';
import { escapeControls } from '../../core/escape.ts';
import type { KeyLocation } from '../../survey/key-location.ts';
import { locationsText } from './lines.ts';
import { locate } from './run.ts';

export async function runLocate(
  words: readonly string[],
  flags: { readonly database?: number | undefined },
  openSession: OpenSession,
): Promise<void> {
  const { seeds, rest: keys } = takeSeeds(words);
  if (keys.length === 0)
    throw new TribError('usage', 'Missing KEY, the key to locate.', {
      hint: 'Usage: trib locate HOST:PORT KEY...',
    });
  const session = await openSession(seeds);
  const { credentials, tls, client } = session;
  const locations: KeyLocation[] = [];
  for await (const event of locate({ seeds, keys, database: flags.database, credentials, tls, client })) {
    if (session.mode === 'events') session.write(`${eventLine(event)}\n`);
    if (event.type === 'key-located') locations.push(event.location);
  }
  const errors = new Set(locations.flatMap(({ error }) => error ?? []));
  if (errors.size > 0) process.exitCode = exitCodes.failed;
  if (session.mode === 'json')
    session.write(`${JSON.stringify({ ok: errors.size === 0, keys: locations }, undefined, 2)}\n`);
  if (session.mode !== 'human') return;
  session.write(await locationsText(locations, session));
  for (const error of errors) session.writeError(`[ERR] ${escapeControls(error)}\n`);
}
