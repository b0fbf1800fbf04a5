/** The advice for the source of a sync names the flags of the source, also in its commands. */

import { expect, it } from 'vitest';
import { CertificateExpired } from '../../src/client/tls.ts';
import { hintForSource } from '../../src/transfer/source.ts';
import { plain } from '../helpers/programs/plain.ts';

it('advises --from-insecure for an expired certificate, and repeats the command with it', () => {
  expect(plain(hintForSource(new CertificateExpired('10.0.0.1:6379', undefined)))).toMatchObject([
    {
      text: 'Renew it, or accept any certificate with --from-insecure.',
      again: [{ command: { flags: [{ name: '--from-insecure' }] } }],
    },
  ]);
});
