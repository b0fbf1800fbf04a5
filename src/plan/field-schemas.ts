/** Describes the fields of a plan file. A value of the wrong type is refused, never replaced by a default. */
import * as v from 'valibot';
import { integer } from '../core/schema.ts';
import { isSlot } from '../protocol/slots/slot-set.ts';

/** A schema for every field, the optional ones too: parsing drops a field that has none. */
export type Entries<T> = { [Field in Exclude<keyof T, 'kind'>]: v.GenericSchema<unknown, T[Field]> };

export type Fields = ReturnType<typeof fieldSchemas>;

export function fieldSchemas() {
  const text = v.string();
  const address = v.object({ host: v.pipe(text, v.nonEmpty('is empty')), port: integer(1, 65_535) });
  const id = v.pipe(text, v.regex(/^[0-9a-f]{40}$/, 'is not a node ID'));
  const node = v.object({ id, address, busPort: integer() });
  const range = v.pipe(
    v.object({ first: integer(), last: integer() }),
    v.check(({ first, last }) => first <= last && isSlot(last), 'is not a slot range'),
  );
  return {
    text,
    texts: v.array(text),
    flag: v.boolean('is not true or false'),
    count: integer(),
    address,
    node,
    nodes: v.array(node),
    slots: v.array(range),
  };
}
