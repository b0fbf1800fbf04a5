/** Without `compatibility` the node answers as Redis 7.2, which it reports, and has the commands of later releases. */
import { describe, expect, it } from 'vitest';
import { startStandalone } from '../../helpers/servers/standalone.ts';
import { simulated } from '../../sim/world/vitest.ts';

/** Returns the reply to the last of the commands, which are separated by semicolons. */
async function replyTo(commands: string, directives: readonly string[] = []): Promise<string> {
  await using node = await startStandalone('bundled', directives);
  const replies = await node.client.pipeline(commands.split('; ').map((line) => line.split(' ')));
  return String(replies.at(-1));
}

describe('the default node', () => {
  simulated();

  it.each([
    ['ZADD z 19.99 a; ZSCORE z a', /^19\.99$/],
    ['GEOADD g 13.361389 38.115556 a; GEOPOS g a', /^13\.36138933897018433,/],
    ['GEOADD g 1 1 a; GEORADIUSBYMEMBER g b 1 m', /could not decode requested zset member/],
    ['XREAD STREAMS a b 0', /an ID or '\$' must/],
    ['ACL SETUSER default -get; GET a', /NOPERM User default has no/],
    ['SCAN -1', /^0,$/],
    ['BITCOUNT none x y', /^0$/],
    ['EVAL redis.log(9,1) 0', /Invalid debug level/],
    ['ACL LIST', /sanitize-payload/],
    ['CLIENT INFO', /flags=N db=0 .* multi=-1 qbuf=.* lib-ver=\n$/],
    ['OBJECT HELP', /Print this help\.$/],
    ['COMMAND INFO select', /^(?!.*allow_busy)select/],
  ])('answers as Redis 7.2: %s', async (commands, reply) => {
    expect(await replyTo(commands)).toMatch(reply);
    expect(await replyTo(commands, ['--compatibility', 'redis-7.2'])).toMatch(reply);
  });

  it.each([
    ['HSET h f 1; HEXPIRE h 100 FIELDS 1 f', '1'],
    ['SET a 1; SET a 2 IFEQ 1', 'OK'],
    ['GEOADD g 1 1 a; GEOSEARCH g BYPOLYGON 3 0 0 3 0 0 3', 'a'],
    ['CLIENT LIST ID 99 TYPE normal', ''],
  ])('keeps what later releases added: %s', async (commands, reply) => {
    expect(await replyTo(commands)).toBe(reply);
  });
});
