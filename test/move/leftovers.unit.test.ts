import { expect, it } from 'vitest';
import { ReplyError } from '../../src/client/command.ts';
import { Leftovers } from '../../src/move/migrate/leftovers.ts';

const keysOf = (names: string): Buffer[] => [...names].map((name) => Buffer.from(name));
const broken = new ReplyError('IOERR error or timeout reading to target instance');

it.each([
  ['the target has acknowledged the first', 9, 8, 'bcd', 'bc'],
  ['the source lists other keys while it resizes its table', 9, 9, 'xyz', 'abc'],
  ['a client had deleted the first', 2, 2, 'bc', 'bc'],
])('finds the keys that have stayed after a broken MIGRATE if %s', (_, before, count, listed, stayed) => {
  const batch = { slot: 0, database: 0, keys: keysOf('abc') };
  const after = { keys: keysOf(listed), count };
  expect(new Leftovers().afterMigrate(batch, broken, after, { keys: [], count: before })).toEqual(
    keysOf(stayed),
  );
});
