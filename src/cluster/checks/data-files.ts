/** Finds nodes of one host that write the same RDB or append only file. Pure. */

import { posix } from 'node:path';
import { orWithFlag, type Remedy } from '../../core/advice.ts';
import { groupBy } from '../../core/collections.ts';
import { say } from '../../core/text.ts';
import { isLoopback } from '../../protocol/text/addresses.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { type Finding, finding, listNodes } from '../findings/finding.ts';
import type { ClusterNode, Topology } from '../model/topology.ts';

const lockedFileSetting = 'cluster-config-file';
/** Patterns for CONFIG GET. `filesOf` also needs `save`. */
export const fileSettings = ['dir', 'dbfilename', 'append*', lockedFileSetting];

export const fileKinds = ['RDB file', 'append only file'] as const;
export type FileKind = (typeof fileKinds)[number];

export interface DataFiles {
  readonly node: Pick<ClusterNode, 'id' | 'address'>;
  readonly host: string;
  readonly paths: Readonly<Record<FileKind, string>>;
  /** Whether the server writes the file by itself. */
  readonly writes: Readonly<Record<FileKind, boolean>>;
  /** The path of its cluster-config-file. Servers before Redis 7.0 do not report it. */
  readonly lockedPath: string | undefined;
  readonly processId: string | undefined;
}

/** Equal for the nodes of one host. `ip`: the node's address in the cluster, or "". `reached`: where trib reaches it. */
export function hostKey(ip: string, reached: string): string {
  return [ip, reached].find((host) => host !== '' && !isLoopback(host)) ?? 'localhost';
}

/** Undefined if the settings do not show the files. */
export function filesOf(
  node: DataFiles['node'],
  host: string,
  settings: ReadonlyMap<string, string> | undefined,
  info: InfoFields | undefined,
): DataFiles | undefined {
  if (!settings?.get('dir')) return undefined;
  const pathOf = (...names: string[]): string =>
    posix.join(...['dir', ...names].map((name) => settings.get(name) ?? ''));
  const locked = settings.get(lockedFileSetting);
  return {
    node,
    host,
    paths: {
      'RDB file': pathOf('dbfilename'),
      'append only file': pathOf('appenddirname', 'appendfilename'),
    },
    writes: {
      'RDB file': Boolean(settings.get('save')),
      'append only file': settings.get('appendonly') === 'yes',
    },
    lockedPath: locked === undefined || posix.isAbsolute(locked) ? locked : pathOf(lockedFileSetting),
    processId: info?.get('process_id'),
  };
}

/**
 * For two nodes of one host. Containers report equal paths for different files. Two servers cannot lock one
 * file, so equal locked paths prove separate volumes. Equal process IDs prove only containers, which can also
 * mount one volume.
 */
export function compareFiles(
  one: DataFiles,
  other: DataFiles,
  kind: FileKind,
): 'same' | 'separate' | 'unknown' {
  if (one.paths[kind] !== other.paths[kind]) return 'separate';
  if (one.lockedPath && one.lockedPath === other.lockedPath) return 'separate';
  return one.processId === other.processId ? 'unknown' : 'same';
}

/**
 * Judges a file without the settings of other nodes. It is the node's own if its path has the port, or if the node
 * locks the default name, which servers in a common folder have to change.
 */
export function looksPrivate({ node, paths, lockedPath }: DataFiles, kind: FileKind): boolean {
  const hasPort = paths[kind].split(/\D+/).includes(String(node.address.port));
  return hasPort || lockedPath === posix.join(posix.dirname(paths['RDB file']), 'nodes.conf');
}

/** The end of every advice about a shared file, without its full stop. */
export const unlessSeparate = 'If they are containers with separate volumes, add --separate-volumes';

export const separateFiles: Remedy = {
  action: 'inspect',
  ...orWithFlag(
    `Give each node its own dir. A node with keys must save them there, or hand over to a replica, before it restarts. ${unlessSeparate}`,
    '--separate-volumes',
  ),
};

/** A finding for each file that several of these nodes write. */
export function sharedFiles(all: readonly DataFiles[], kinds: readonly FileKind[] = fileKinds): Finding[] {
  return kinds.flatMap((kind) => {
    const writers = all.filter(({ writes }) => writes[kind]);
    return [...groupBy(writers, ({ host, paths }) => `${host} ${paths[kind]}`).values()].flatMap((group) => {
      const sharing = group.filter((one) => group.some((other) => compareFiles(one, other, kind) === 'same'));
      if (sharing.length === 0) return [];
      const nodes = sharing.map(({ node }) => node);
      // A server with an append only file does not load its RDB file.
      const isLoaded = kind !== 'RDB file' || sharing.some(({ writes }) => !writes['append only file']);
      const risk = isLoaded ? 'a restart can lose their keys' : 'their snapshots overwrite each other';
      const message = say`Nodes ${listNodes(nodes)} write the same ${kind}, ${group[0].paths[kind]}, so ${risk}.`;
      return { ...finding('shared-data-file', 'warning', message, nodes), remedies: [separateFiles] };
    });
  });
}

export function withVolumes(topology: Topology, separateVolumes: boolean | undefined): Topology {
  return separateVolumes ? { ...topology, separateVolumes } : topology;
}

/** Empty if the settings were not queried. */
export function findSharedFiles({ nodes, separateVolumes }: Topology): Finding[] {
  if (separateVolumes) return [];
  return sharedFiles(
    nodes.flatMap(
      (node) =>
        filesOf(node, hostKey(node.ip, node.address.host), node.view?.settings, node.view?.info) ?? [],
    ),
  );
}
