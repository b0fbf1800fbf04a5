/** Words the warnings about writes of the source whose keys a sync cannot tell. Pure. */
import { escapeControls } from '../../core/escape.ts';
import type { Write } from './effects.ts';

export function keylessWarning(write: Write): string {
  return `The source has executed ${commandOf(write)}, which names no key. Its effect is not copied.`;
}

export function unknownKeysWarning(write: Write): string {
  const name = commandOf(write);
  const advice = name.startsWith('EVAL')
    ? ' To avoid this, set lua-replicate-commands yes on the source.'
    : '';
  // The name of a renamed command is a secret.
  const what = /^(EVAL|EVALSHA|SWAPDB)$/.test(name) ? name : 'a command';
  return `The source has sent ${what}, which can change any key, so all keys are copied again.${advice}`;
}

function commandOf({ args }: Write): string {
  return escapeControls((args[0] ?? '').toUpperCase());
}
