/** Reports the errors for which a start fails. `trib up` does not show its check, and stops the nodes afterwards. */
import { joinText } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';

export type Findings = readonly { readonly severity: string; readonly message: string }[];

export function failedCheck(headline: string, findings: Findings): TribError {
  const errors = findings.filter(({ severity }) => severity === 'error').map(({ message }) => message);
  return new TribError('failed', joinText([headline, ...errors]));
}
