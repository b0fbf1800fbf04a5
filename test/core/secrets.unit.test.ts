import { expect, it, onTestFinished } from 'vitest';
import { ReplyError, withoutSecrets } from '../../src/client/command.ts';
import { foreign, hideSecrets } from '../../src/core/secrets.ts';

it.each([
  ['cluster', 'cluster', '***'],
  ['cluster', 'bob:cluster', 'bob:***'],
  ['cluster', '-acluster', '-a***'],
  ['cluster', 'cluster.yaml', 'cluster.yaml'],
  ['7000', '127.0.0.1:7000', '127.0.0.1:7000'],
  ['db-1', 'db-1.local:7000', 'db-1.local:7000'],
  ['hunter2', 'xhunter2.yaml', 'x***.yaml'],
  ['other', 'redis://bob:p@ss@host:1', 'redis://***@host:1'],
])('with the password %s, the argument %s is shown as %s', (password, text, shown) => {
  onTestFinished(hideSecrets(() => [password]));
  expect(foreign(text)).toBe(shown);
});

it('removes a password from a reply, but not the words and addresses of the server', () => {
  onTestFinished(hideSecrets(() => ['cluster', '7000', 'db-1', 'hunter2']));
  for (const text of ['ERR This instance has cluster support disabled', 'MOVED 7000 db-1:7000'])
    expect(new ReplyError(text).message).toBe(text);
  expect(new ReplyError('ERR hunter2 has expired').message).toBe('ERR *** has expired');
  const [reply] = withoutSecrets([['MIGRATE', 'AUTH', 'cluster']], [new ReplyError("ERR bad 'cluster'")]);
  expect(reply).toMatchObject({ message: "ERR bad '***'" });
});
