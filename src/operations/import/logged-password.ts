/** Keeps the password of the cluster out of the slow log of a source. Only reads. */

import { ifFailed } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { advice, asAlternative } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { fieldsOf } from '../../protocol/text/fields.ts';
import { serverHasBug } from '../../protocol/text/server-bugs.ts';
import { brandedVersion } from '../../protocol/text/server-replies.ts';

/** Throws a TribError ("unsafe") if clients of the source could read a password that is not their own. */
export async function refuseLoggedPassword(
  source: NodeClient,
  masters: readonly NodeClient[],
): Promise<void> {
  const info = await source.info('server');
  if (!serverHasBug(info, 'logs-migrate-password')) return;
  // Only a connection shows whether a server needs the password.
  await Promise.all(masters.map((master) => master.connect()));
  const own = source.acceptedCredentials?.password;
  if (masters.every(({ acceptedCredentials }) => [undefined, own].includes(acceptedCredentials?.password)))
    return;
  const settings = fieldsOf(await source.call(['CONFIG', 'GET', 'slowlog-*']).catch(ifFailed([])));
  if (Number(settings.get('slowlog-log-slower-than')) < 0 || settings.get('slowlog-max-len') === '0') return;
  const name = formatAddress(source.address);
  throw new TribError(
    'unsafe',
    say`The source ${mention(name)} runs ${brandedVersion(info)}, which would write the password of the cluster to its slow log.`,
    {
      reason: 'incompatible',
      hint: [
        'Turn its slow log off first, with CONFIG SET slowlog-log-slower-than -1.',
        asAlternative(
          say`Or, if the cluster is empty, copy the keys without giving the password to the source, where they stay: ${advice`trib sync HOST:PORT --from ${name} --once`}`,
        ),
      ],
    },
  );
}
