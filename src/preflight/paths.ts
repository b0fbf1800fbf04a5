/** Refuses plans that need a connection between servers which cannot be made. Pure. */
import { isRemedy } from '../core/advice.ts';
import { say } from '../core/text.ts';
import { type Rule, refused, warning } from './rule.ts';

export const pathsRule: Rule = {
  name: 'paths',
  reason: 'incompatible',
  judge: ({ brokenPaths }) =>
    brokenPaths?.map(({ effect, cause, remedy, isNeeded }) =>
      (isNeeded ? refused : warning)(say`${effect}: ${cause}.`, isRemedy(remedy) ? remedy : say`${remedy}.`),
    ),
};
