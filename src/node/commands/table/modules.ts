/**
 * Lists the modules of the release that the node follows: Redis 8 has its vector sets in one. Without a release there
 * are none, because clients conclude further modules from them.
 * Source: Redis module.c addReplyLoadedModules, genModulesInfoString.
 */
import { array, bulk, EMPTY_ARRAY, integer, type RespVersion } from '../../../protocol/resp/encode.ts';
import { fields } from './fields.ts';
import type { CommandTable } from './table.ts';

const VERSION = 1;

function modulesOf({ limit, rows }: CommandTable): readonly string[] {
  return limit === undefined ? [] : [...new Set(rows.flatMap(({ module }) => module ?? []))];
}

/** The reply of MODULE LIST, and the field `modules` of HELLO. */
export function modulesReply(commands: CommandTable, resp: RespVersion): string {
  const reply = (name: string): string =>
    fields({ name: bulk(name), ver: integer(VERSION), path: bulk(''), args: EMPTY_ARRAY }, resp);
  return array(modulesOf(commands).map(reply));
}

/** The section `modules` of INFO. */
export function moduleLines(commands: CommandTable): readonly string[] {
  const options = 'handle-io-errors|handle-repl-async-load';
  return modulesOf(commands).map(
    (name) => `module:name=${name},ver=${VERSION},api=1,filters=0,usedby=[],using=[],options=[${options}]`,
  );
}
