/** Marks the refusals that another process causes. */

import { TribError, type TribErrorOptions } from '../core/errors.ts';
import type { Text } from '../core/text.ts';

/** Another process changes the cluster, or has just done so. A new plan may succeed. */
export class Conflict extends TribError {
  constructor(message: Text, options: TribErrorOptions) {
    super('unsafe', message, { reason: 'plan-outdated', ...options });
  }
}
