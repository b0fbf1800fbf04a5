/** Describes the cluster of `trib up` as the profile @local. */

import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { foreign } from '../../core/secrets.ts';
import { say } from '../../core/text.ts';
import { isRunning } from '../../local/process.ts';
import {
  addressOf,
  defaultDir,
  type LocalCluster,
  readState,
  refuseForeignDir,
  sentinelsIn,
} from '../../local/state.ts';
import { tlsFilesOf } from '../../local/tls.ts';
import type { Settings } from '../access/settings.ts';
import type { Profile } from './parse.ts';

/** Undefined if no node runs. The ports of nodes that have ended may belong to other servers now. */
export function findLocalProfile(dir = defaultDir()): Profile | undefined {
  const cluster = readState(dir);
  if (cluster === undefined) return undefined;
  refuseForeignDir(dir);
  const nodes = (cluster.masterName === undefined ? cluster.nodes : sentinelsIn(cluster.nodes)).filter(
    isRunning,
  );
  if (nodes.length === 0) return undefined;
  return {
    name: 'local',
    addresses: nodes.map((node) => ({ ...addressOf(node), credentials: undefined, tls: false })),
    settings: settingsOfLocal(dir, cluster),
  };
}

export function settingsOfLocal(dir: string, { password, tls }: LocalCluster): Settings {
  return {
    user: password?.user,
    ...(tls !== undefined && { tls: true, cacert: tlsFilesOf(dir, tls).cacert }),
  };
}

/** Throws a TribError ("connect") if no node runs. */
export function localProfile(givenDir?: string): Profile {
  const dir = givenDir ?? defaultDir();
  const found = findLocalProfile(dir);
  if (found !== undefined) return found;
  throw new TribError('connect', `No local cluster is running in ${foreign(dir)}.`, {
    hint:
      givenDir !== undefined
        ? say`To start one: ${advice`trib up --detach --dir ${foreign(dir) === dir ? dir : 'DIR'}`}`
        : say`If it has another folder, set TRIB_DIR to that. To start one: ${advice`trib up --detach`}`,
  });
}
