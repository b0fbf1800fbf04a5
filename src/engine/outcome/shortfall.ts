/** Says why a change that has come to its end is not `ok`, for the command line and the library. Pure. */

import { advice, type Hint, type Remedy } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import type { Reason } from '../../core/reasons.ts';
import { commandsIn, say, type Text } from '../../core/text.ts';
import type { Observed } from './observed.ts';

/** Nodes have refused a change, or problems are left. The lines above have the details. */
export function wordsOfShortfall(
  { refusals, findings, warnings }: Observed,
  seeds: string,
): { readonly message: Text; readonly hint: Hint } {
  if (refusals > 0)
    return {
      message: `${counted(refusals, 'node has', 'nodes have')} refused the change.`,
      hint: 'Remove the cause that the reply names, and run the same command again.',
    };
  const errors = findings.filter(({ severity, causedBy }) => severity === 'error' && causedBy === undefined);
  const advised = warnings.findLast((text) => commandsIn(text).length > 0);
  return {
    message: say`Problems are left.${errors[0] === undefined ? '' : say` ${errors[0].message}`}`,
    hint: advised ?? (errors[0]?.remedies?.length ? errors[0].remedies : [seeCluster(seeds)]),
  };
}

export function reasonOfShortfall({ keyNames, refusals }: Observed): Reason {
  return keyNames.size > 0 ? 'keys-differ' : refusals > 0 ? 'failed' : 'cluster-unhealthy';
}

export function seeCluster(seeds: string): Remedy {
  return {
    text: say`See the state of the cluster: ${advice`trib check ${seeds}`}`,
    isPlain: true,
  };
}
