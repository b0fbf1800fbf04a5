/** Runs `trib export`. Standard output has only the file; warnings go to standard error. */
import { seedsOf } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { eventLine } from '../../cli/views/data.ts';
import { exitCodes } from '../../core/errors.ts';
import { asJson, asYaml } from './lines.ts';
import { exportLayout } from './run.ts';

export async function runExport(words: readonly string[], openSession: OpenSession): Promise<void> {
  const seeds = seedsOf(words);
  const session = await openSession(seeds);
  const { credentials, tls, client } = session;
  for await (const event of exportLayout({ seeds, credentials, tls, client })) {
    if (session.mode === 'events') session.write(`${eventLine(event)}\n`);
    else if (event.type === 'exported')
      session.write(session.mode === 'json' ? asJson(event.layout) : asYaml(event.layout));
    else if (event.type === 'note') session.writeError(`[WARNING] ${event.message}\n`);
    if (event.type === 'finished' && !event.ok) process.exitCode = exitCodes.failed;
  }
}
