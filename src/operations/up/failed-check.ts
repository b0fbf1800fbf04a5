/** Reports the errors for which a start fails. `trib up` does not show its check, and stops the nodes afterwards. */

import { TribError } from '../../core/errors.ts';
import { joinText, type Text } from '../../core/text.ts';

export type Findings = readonly { readonly severity: string; readonly message: Text }[];

export function failedCheck(headline: string, findings: Findings): TribError {
  const errors = findings.filter(({ severity }) => severity === 'error').map(({ message }) => message);
  return new TribError('failed', joinText([headline, ...errors]));
}
