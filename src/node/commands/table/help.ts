/** Builds the reply of HELP subcommands. Source: Redis networking.c addReplyHelp. */
import { array, simple } from '../../../protocol/resp/encode.ts';

/** `container` must be in upper case. `lines` alternates usage and descriptions, which four spaces indent. */
export function helpReply(container: string, lines: readonly string[]): string {
  const header = `${container} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`;
  return array([header, ...lines, 'HELP', '    Print this help.'].map(simple));
}
