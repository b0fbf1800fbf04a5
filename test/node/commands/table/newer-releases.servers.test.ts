/** COMMAND and COMMAND DOCS compared with Redis 8 and Valkey 9. */
import { expect, it } from 'vitest';
import { argumentShapes, commandDocs, commandInfos } from '../../../helpers/compat/command-replies.ts';
import { usePair } from '../../../helpers/compat/compat.ts';
import { describeOn } from '../../../helpers/servers/engines.ts';

/** Commands that the node leaves out, or whose flags differ, with the reason. */
const leftOut: readonly (readonly [reason: string, names: RegExp])[] = [
  ['there is one scripting engine', /^script\|debug$/],
  ['the flag skip_slowlog has another name in Valkey', /^exec$/],
  ['the key specs say that STORE is optional', /^georadius(?:bymember)?$/],
];

/** The same arguments, which Valkey describes with other groups, types or versions. */
const groupedOtherwise =
  /^(?:bgsave|bitcount|client\|(?:kill|list|pause)|geosearch(?:store)?|h(?:expireat|pexpire|pexpireat|setex)|set|shutdown|cluster\|replicate)$/;

const isLeftOut = (name: string): boolean => leftOut.some(([, names]) => names.test(name));

function comparable<T>(found: ReadonlyMap<string, T>): Record<string, T> {
  return Object.fromEntries([...found].filter(([name]) => !isLeftOut(name)).sort());
}

describeOn(['redis-8', 'valkey-9'], (server) => {
  const pair = usePair({ server });

  it('describes commands and subcommands in the same way', async () => {
    const { redis, node } = await pair().run(['COMMAND']);
    const theirs = comparable(commandInfos(redis[0] ?? ''));
    expect(Object.keys(theirs).length).toBeGreaterThan(300);
    expect(comparable(commandInfos(node[0] ?? ''))).toEqual(theirs);
  });

  it('documents the same arguments', async () => {
    const { redis, node } = await pair().run(['COMMAND DOCS']);
    const [theirs, ours] = [redis, node].map((replies) => {
      const shapes = comparable(argumentShapes(commandDocs(replies[0] ?? '')));
      return Object.fromEntries(Object.entries(shapes).filter(([name]) => !groupedOtherwise.test(name)));
    });
    expect(ours).toEqual(theirs);
  });
});
