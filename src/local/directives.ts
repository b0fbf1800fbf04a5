/** Writes directives of redis.conf for local nodes, and keeps their secrets out of arguments and saved state. */
import { inChunks } from '../core/collections.ts';
import { isSecretSetting } from '../protocol/text/directives.ts';
import { escaped } from './password.ts';

export type Directive = readonly [name: string, value: string, ...more: string[]];
export type Directives = readonly Directive[];

/** A module can take a password among its arguments, after a word that names it. */
function hasSecret([name, , ...more]: Directive): boolean {
  return isSecretSetting(name) || (name === 'loadmodule' && more.some(isSecretSetting));
}

/** True if other users of the machine must not see it. The rules of a user have hashes of passwords. */
export function isConfidential(directive: Directive): boolean {
  return directive[0] === 'user' || hasSecret(directive);
}

export const NOT_SAVED = '(not saved)';

export function savedDirectives(directives: Directives): Directives {
  return directives.map((directive) => (hasSecret(directive) ? [directive[0], NOT_SAVED] : directive));
}

/** The value that a server would use: the last one. */
export function lastValue(directives: Directives, name: string): string | undefined {
  return directives.findLast(([other]) => other === name)?.[1];
}

export function configText(directives: Directives): string {
  const lines = directives.flatMap(splitSavePoints).map((directive) => {
    const [name, ...values] = directive;
    const word = (value: string): string =>
      isConfidential(directive) || /\p{Cc}/u.test(value)
        ? escaped(value)
        : `"${value.replace(/["\\]/g, '\\$&')}"`;
    return `${name} ${values.map(word).join(' ')}\n`;
  });
  return lines.join('');
}

export function configArguments(directives: Directives): string[] {
  return directives.flatMap(splitSavePoints).flatMap(([name, ...values]) => [`--${name}`, ...values]);
}

/** Redis 6 ignores save points in one argument, and takes only one pair at a time. */
function splitSavePoints(directive: Directive): Directives {
  const [name, ...values] = directive;
  if (name !== 'save') return [directive];
  const words = values.join(' ').trim().split(/\s+/);
  return inChunks(words, 2).map(([seconds = '', ...changes]) => [name, seconds, ...changes]);
}
