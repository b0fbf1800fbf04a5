/** Words what keys lose when they travel as payloads of DUMP. Pure. */

import { counted } from '../core/counted.ts';
import { say, type Text } from '../core/text.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { InfoFields } from '../protocol/text/info.ts';
import { blessedKeysIn } from '../protocol/text/server-replies.ts';

/** Undefined if the source protects no key from eviction. */
export function lostProtection(source: string, info: InfoFields): Text | undefined {
  const keys = blessedKeysIn(info);
  if (keys === 0) return undefined;
  return say`${mention(source)} protects ${counted(keys, 'key')} from eviction, and trib does not carry that protection to the target.`;
}
