/** Says what to do if the target of a move cannot read the format of the source's keys. Pure. */

import { say, type Text } from '../../core/text.ts';
import { readsRdbVersion } from '../../protocol/rdb/version.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { newestRdbVersion, rdbVersionOf } from '../../protocol/text/releases.ts';
import { brandedVersion, serverHas, versionOf } from '../../protocol/text/server-replies.ts';

export function remedyForFormat(targetName: string, source: InfoFields, target: InfoFields): Text {
  return upgradeHelps(source, target)
    ? say`Keys can only move to the same or a newer version: upgrade ${mention(targetName)} first. To go to an older version, copy the data to a new cluster with trib sync.`
    : say`Use a server with ${brandedVersion(source)} or newer in place of ${mention(targetName)}. To change to another kind of server, copy the data to a new cluster with trib sync.`;
}

/** Redis and Valkey do not read each other's formats from after the fork, and the bundled node has no newer release. */
function upgradeHelps(source: InfoFields, target: InfoFields): boolean {
  if (serverHas(source, 'converts-formats')) return true;
  if (serverHas(target, 'converts-formats')) return false;
  return readsRdbVersion(newestRdbVersion(versionOf(target).brand), rdbVersionOf(versionOf(source)));
}
