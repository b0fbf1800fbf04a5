/** Encodes a map from names to encoded values, in their order. */
import { bulk, map, type RespVersion } from '../../../protocol/resp/encode.ts';
import { type Encoded, ReplyWriter } from '../../../protocol/resp/reply-writer.ts';

export function fields(values: Readonly<Record<string, string>>, resp: RespVersion): string {
  return map(
    Object.entries(values).flatMap(([name, value]) => [bulk(name), value]),
    resp,
  );
}

/** Like `fields`, for values that may be long. */
export function longFields(values: Readonly<Record<string, Encoded>>, resp: RespVersion): Encoded {
  const writer = new ReplyWriter();
  for (const [name, value] of Object.entries(values)) {
    writer.add(bulk(name));
    writer.add(value);
  }
  return writer.map(resp);
}
