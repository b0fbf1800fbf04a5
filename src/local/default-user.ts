/**
 * Gives rights to a default user that is turned off. Nobody can log in as that user, but Redis 7.0 to 8.0 and Valkey 8
 * skip the transactions of an append only file that it may not run.
 */

/** Redis 6.0 has no rules for channels, and append only files have no messages. */
const rights = ' ~* +@all';

/** `text` is that of an ACL file or a redis.conf. */
export function withRightsToLoad(text: string): string {
  return text.replace(/^user default .*$/gm, (line) => {
    const isOn =
      line
        .split(' ')
        .findLast((rule) => /^(?:on|off|reset)$/i.test(rule))
        ?.toLowerCase() === 'on';
    return isOn || line.endsWith(rights) ? line : line + rights;
  });
}
