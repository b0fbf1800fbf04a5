/** Runs `trib down`. */
import { resolve } from 'node:path';
import type { Session } from '../../cli/session.ts';
import { systemClock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { down } from '../../local/down.ts';
import { defaultDir } from '../../local/state.ts';
import { downText } from '../up/lines.ts';

interface DownFlags {
  readonly dir?: string | undefined;
  readonly purge: boolean;
  readonly 'if-exists': boolean;
}

export async function runDown(session: Session, flags: DownFlags): Promise<void> {
  const dir = flags.dir === undefined ? defaultDir() : resolve(flags.dir);
  const ended = await down(dir, systemClock, flags.purge);
  if (ended === undefined && !flags['if-exists']) {
    throw new TribError('failed', `No cluster was started from ${dir}.`, {
      hint: 'Give the folder of trib up with --dir DIR.',
    });
  }
  if (session.mode !== 'human') {
    const result = ended ?? { stopped: 0, nodes: 0, kept: false, unchanged: true };
    session.write(`${JSON.stringify({ ok: true, dir, ...result })}\n`);
    return;
  }
  session.write(downText(dir, ended));
}
