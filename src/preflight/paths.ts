/** Refuses plans that need a connection between servers which cannot be made. Pure. */
import { type Rule, refused, warning } from './rule.ts';

export const pathsRule: Rule = {
  name: 'paths',
  reason: 'incompatible',
  judge: ({ brokenPaths }) =>
    brokenPaths?.map(({ effect, cause, remedy, isNeeded }) =>
      (isNeeded ? refused : warning)(
        `${effect}: ${cause}.`,
        typeof remedy === 'string' ? `${remedy}.` : remedy,
      ),
    ),
};
