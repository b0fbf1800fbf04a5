/** Marks a repair that is refused because it would replace masters which may have the only copy of their keys. */
import type { Hint } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import type { Text } from '../../core/text.ts';

export class MastersUnreachable extends TribError {
  readonly count: number;

  constructor(message: Text, count: number, hint: Hint) {
    super('unsafe', message, { reason: 'masters-unreachable', hint });
    this.count = count;
  }
}
