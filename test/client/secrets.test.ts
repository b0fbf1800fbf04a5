import { expect, it } from 'vitest';
import { ReplyError, withoutSecrets } from '../../src/client/command.ts';

it('removes echoed arguments only from the replies to commands that carry a password', () => {
  const echo = (name: string, args: string) =>
    new ReplyError(`ERR unknown command '${name}', with args beginning with: ${args}`);
  const replies = withoutSecrets(
    [
      ['MIGRATE', 'host', 'AUTH', 'long-password'],
      ['CONFIG', 'SET', 'masterauth', 'long-password'],
      ['GTE', 'key'],
    ],
    [
      echo('MIGRATE', "'host' 'AUTH' 'long-pa'"),
      echo('CONFIG', "'SET' 'masterauth' 'lo'"),
      echo('GTE', "'key'"),
    ],
  );
  expect(replies.map((reply) => (reply as ReplyError).message)).toEqual([
    "ERR unknown command 'MIGRATE'",
    "ERR unknown command 'CONFIG'",
    "ERR unknown command 'GTE', with args beginning with: 'key'",
  ]);
});
