import { expect, it } from 'vitest';
import { SlotSender } from '../../../../src/node/cluster/atomic/slot-sender.ts';
import type { Database } from '../../../../src/node/keyspace/database.ts';
import { slotOf } from '../../../../src/node/keyspace/slot-of.ts';
import { SlotSet } from '../../../../src/protocol/slots/slot-set.ts';
import { fc, forAll } from '../../../helpers/data/for-all.ts';
import { testKeyspace } from '../../../helpers/fakes/keyspace.ts';

const keys = Array.from({ length: 60 }, (_, index) => `{${index % 2}}${index}`);
const slots = new SlotSet(keys.map(slotOf));

const write = fc.record({
  command: fc.constantFrom('SET', 'DEL', 'MOVE'),
  key: fc.constantFrom(...keys),
  db: fc.nat(1),
  value: fc.string({ minLength: 1, maxLength: 3 }),
});
type Write = typeof write extends fc.Arbitrary<infer Value> ? Value : never;

/** Runs a command as the node does. */
function run(
  databases: readonly Database[],
  dbIndex: number,
  [command, key = '', value = '']: readonly string[],
): void {
  const database = databases[dbIndex] as Database;
  if (command === 'SET') database.set(key, value);
  else if (command === 'DEL') database.delete(key);
  else if (command === 'MOVE') {
    const other = databases[Number(value)] as Database;
    if (database.peek(key) !== undefined && other.peek(key) === undefined) database.moveTo(key, other, key);
  } else throw new Error(`unexpected ${command}`);
}

const contents = (databases: readonly Database[]): unknown =>
  databases.map((database) => keys.map((key) => database.peek(key)?.value));

it('the target has what the source has, whatever is written meanwhile', async () => {
  const writes = fc.array(write, { minLength: 1, maxLength: 60 });
  await forAll([writes, fc.array(writes, { maxLength: 8 })], { numRuns: 300 }, (before, between) => {
    const source = testKeyspace({ slotted: true, databases: 2 }).databases;
    const target = testKeyspace({ slotted: true, databases: 2 }).databases;
    const argvOf = ({ command, key, db, value }: Write): string[] =>
      command === 'MOVE'
        ? [command, key, String(1 - db)]
        : command === 'SET'
          ? [command, key, value]
          : [command, key];
    for (const key of keys) run(source, 0, ['SET', key, 'first']);
    for (const one of before) run(source, one.db, argvOf(one));
    const sender = new SlotSender(source, slots, (dbIndex, argv) => run(target, dbIndex, argv));
    for (const some of between) {
      // Only some keys, so that writes come in the middle of slots.
      let sent = 0;
      sender.step(() => ++sent === 16);
      for (const one of some) {
        run(source, one.db, argvOf(one));
        sender.forward(one.db, slotOf(one.key), [one.key], argvOf(one));
      }
    }
    while (!sender.step(() => false));
    expect(contents(target)).toEqual(contents(source));
  });
});

it('a step ends with the key that uses up its time, also in a slot of few keys', () => {
  const source = testKeyspace({ slotted: true }).databases;
  for (const key of keys.slice(0, 6)) run(source, 0, ['SET', key, 'large']);
  let sent = 0;
  const isComplete = new SlotSender(source, slots, () => sent++).step(() => true);
  expect([isComplete, sent]).toEqual([false, 1]);
});
