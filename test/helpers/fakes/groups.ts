/** Builds groups of Sentinels as a survey returns them, for tests of pure code. */
import { formatAddress } from '../../../src/protocol/text/addresses.ts';
import {
  type Group,
  groupOf,
  type ListedServer,
  type MasterView,
  type SentinelNode,
  type SentinelView,
  type Server,
  type ServerView,
} from '../../../src/sentinel/group.ts';

const host = '127.0.0.1';
const masterPort = 6379;
const replicaPorts = [6380, 6381];
const sentinelPorts = [26379, 26380, 26381];

export interface GroupChanges {
  /** Changes the view of the Sentinel on this port about the master. */
  readonly views?: Readonly<Record<number, Partial<MasterView>>>;
  readonly sentinels?: Readonly<Record<number, Partial<SentinelNode>>>;
  readonly servers?: Readonly<Record<number, Partial<ServerView>>>;
  /** Servers that do not answer. */
  readonly silent?: readonly number[];
  /** Flags of a replica or Sentinel in all lists. */
  readonly flags?: Readonly<Record<number, readonly string[]>>;
  readonly replicas?: readonly number[];
  readonly ports?: readonly number[];
  /** Hosts of Sentinels. */
  readonly hosts?: Readonly<Record<number, string>>;
}

const idOf = (port: number): string => `id-${port}`;

/** A master on port 6379 with replicas on 6380 and 6381, and Sentinels on 26379 to 26381; healthy without changes. */
export function groupWith(changes: GroupChanges = {}): Group {
  const { replicas = replicaPorts, ports = sentinelPorts, flags = {}, silent = [], hosts = {} } = changes;
  const place = (port: number): { host: string; port: number } => ({ host: hosts[port] ?? host, port });
  const listed: ListedServer[] = replicas.map((port) => ({
    address: place(port),
    flags: flags[port] ?? ['slave'],
    silentMs: 500,
  }));
  const viewOf = (port: number): SentinelView => ({
    version: '7.0.15',
    runId: `run-${port}`,
    tilt: false,
    masters: [
      {
        name: 'mymaster',
        address: { host, port: masterPort },
        flags: flags[masterPort] ?? ['master'],
        silentMs: 500,
        ...{ configEpoch: 0, quorum: 2, downAfterMs: 5000, failoverTimeoutMs: 60_000, parallelSyncs: 1 },
        sentinels: ports
          .filter((other) => other !== port)
          .map((other) => ({
            id: idOf(other),
            address: place(other),
            flags: flags[other] ?? ['sentinel'],
          })),
        replicas: listed,
        ...changes.views?.[port],
      },
    ],
  });
  const sentinels = ports.map(
    (port): SentinelNode => ({
      id: idOf(port),
      address: place(port),
      view: viewOf(port),
      silence: undefined,
      ...changes.sentinels?.[port],
    }),
  );
  const answers = [masterPort, ...replicas].map(
    (port): [string, Pick<Server, 'view' | 'silence' | 'isRefused'>] => {
      const isMaster = port === masterPort;
      const view: ServerView = {
        runId: `run of ${port}`,
        role: isMaster ? 'master' : 'replica',
        master: isMaster ? undefined : { host, port: masterPort },
        linkUp: isMaster ? undefined : true,
        linkDownSeconds: undefined,
        syncing: false,
        loading: false,
        offset: 1000,
        replicationId: 'history',
        priority: 100,
        keyCount: 3,
        version: '7.0.15',
        brand: 'redis',
        settings: new Map(),
        ...changes.servers?.[port],
      };
      const name = formatAddress(place(port));
      const reason = `Cannot connect to ${name}: connection refused.`;
      return [
        name,
        silent.includes(port)
          ? { view: undefined, silence: reason, isRefused: true }
          : { view, silence: undefined },
      ];
    },
  );
  return groupOf(place(ports[0] ?? 0), sentinels, new Map(answers));
}

/** A Sentinel that does not answer. */
export const away: Partial<SentinelNode> = { view: undefined, silence: 'connection refused' };
