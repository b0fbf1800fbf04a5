/**
 * What this Sentinel knows about a master, its replicas and the other Sentinels that watch it. Times are Unix ms, 0
 * for never. SENTINEL MASTERS, REPLICAS and SENTINELS show these fields, and the configuration file keeps some.
 * Source: Redis 7.0 sentinel.c struct sentinelRedisInstance.
 */
import type { Address } from './address.ts';
import { Link } from './link.ts';

export type Role = 'master' | 'slave';

/** In the order of their names in SENTINEL MASTERS, which is also the order in which a failover passes them. */
const FAILOVER_STATES = [
  'none',
  'wait_start',
  'select_slave',
  'send_slaveof_noone',
  'wait_promotion',
  'reconf_slaves',
  'update_config',
] as const;

export type FailoverState = (typeof FAILOVER_STATES)[number];

/** How far a replica is in following the new master; the flags reconf_sent, reconf_inprog and reconf_done. */
export type Reconfiguration = 'none' | 'sent' | 'inprog' | 'done';

interface Common {
  /** Replicas: "IP:PORT". Sentinels: their id. */
  readonly name: string;
  address: Address;
  /** Run ID of a server, id of a Sentinel; empty if unknown. */
  runId: string;
  link: Link;
  downAfterMs: number;
  isSubjectivelyDown: boolean;
  subjectivelyDownMs: number;
  /** SCRIPT KILL was sent because the server is busy with a script. */
  scriptKillSent: boolean;
  /** Last PUBLISH to `__sentinel__:hello` that it accepted. */
  helloSentMs: number;
  /** It no longer exists: replies for it are ignored. */
  isRemoved: boolean;
}

/** Fields of servers: masters and replicas. */
class Server implements Common {
  readonly name: string;
  address: Address;
  runId = '';
  link: Link;
  downAfterMs: number;
  isSubjectivelyDown = false;
  subjectivelyDownMs = 0;
  scriptKillSent = false;
  helloSentMs: number;
  isRemoved = false;

  /** The last INFO reply. */
  info: string | undefined;
  infoMs = 0;
  roleReported: Role;
  roleReportedMs: number;

  /** From INFO of a server that reports to be a replica: its master. Empty and 0 if unknown. */
  masterHost = '';
  masterPort = 0;
  masterLinkIsUp = false;
  /** Time without a link to its master (a duration). */
  masterLinkDownMs = 0;
  /** When the master that it reports last changed. */
  masterChangedMs: number;
  priority = 100;
  offset = 0;
  /** False: SENTINEL REPLICAS does not list it (replica-announced no). */
  isAnnounced = true;

  constructor(name: string, address: Address, role: Role, downAfterMs: number, nowMs: number) {
    this.name = name;
    this.address = address;
    this.link = new Link(true, nowMs);
    this.downAfterMs = downAfterMs;
    this.helloSentMs = nowMs;
    this.roleReported = role;
    this.roleReportedMs = nowMs;
    this.masterChangedMs = nowMs;
  }
}

export class Master extends Server {
  readonly kind = 'master';
  /** By name. */
  readonly replicas = new Map<string, Replica>();
  /** The other Sentinels that watch this master, by id. */
  readonly sentinels = new Map<string, PeerSentinel>();
  configEpoch = 0;

  quorum: number;
  parallelSyncs = 1;
  failoverTimeoutMs: number;
  /** 0: a master that restarted is not down for that reason. */
  rebootDownAfterMs = 0;
  /** Empty for none. */
  authUser = '';
  authPass = '';
  notificationScript = '';
  clientReconfigScript = '';
  /** New names of commands, by their original names in the case they were given. */
  readonly renamedCommands = new Map<string, string>();

  /** The last INFO in which it reported to be a master. */
  workedMs: number;
  /** It restarted, and has not answered a PING with PONG since. */
  isRebooting = false;
  rebootMs = 0;
  isObjectivelyDown = false;
  objectivelyDownMs = 0;

  /** The Sentinel that this one voted for; undefined after a restart, even if `leaderEpoch` is not 0. */
  leader: string | undefined;
  leaderEpoch = 0;
  failoverState: FailoverState = 'none';
  failoverStateMs = 0;
  failoverEpoch = 0;
  /** Last attempt, of this Sentinel or of one that it voted for. */
  failoverStartMs = 0;
  /** The value of `failoverStartMs` whose delay was logged. */
  delayLoggedMs = 0;
  /** Started by SENTINEL FAILOVER: needs no votes. */
  isForced = false;
  promoted: Replica | undefined;

  constructor(
    name: string,
    address: Address,
    quorum: number,
    times: { readonly downAfterMs: number; readonly failoverTimeoutMs: number; readonly nowMs: number },
  ) {
    super(name, address, 'master', times.downAfterMs, times.nowMs);
    this.quorum = quorum;
    this.workedMs = times.nowMs;
    this.failoverTimeoutMs = times.failoverTimeoutMs;
  }

  get isFailingOver(): boolean {
    return this.failoverState !== 'none';
  }

  /** Its address, or that of the promoted replica once that one reports to be a master. */
  get currentAddress(): Address {
    const { failoverState, promoted } = this;
    const isPromoted = failoverState === 'reconf_slaves' || failoverState === 'update_config';
    return isPromoted && promoted !== undefined ? promoted.address : this.address;
  }
}

export class Replica extends Server {
  readonly kind = 'slave';
  readonly master: Master;
  reconfiguration: Reconfiguration = 'none';
  reconfigurationMs = 0;

  constructor(name: string, address: Address, master: Master, nowMs: number) {
    super(name, address, 'slave', master.downAfterMs, nowMs);
    this.master = master;
  }

  get isPromoted(): boolean {
    return this.master.promoted === this;
  }
}

/** Another Sentinel, as a watcher of one master. */
export class PeerSentinel implements Common {
  readonly kind = 'sentinel';
  readonly name: string;
  readonly master: Master;
  address: Address;
  runId: string;
  link: Link;
  downAfterMs: number;
  isSubjectivelyDown = false;
  subjectivelyDownMs = 0;
  scriptKillSent = false;
  helloSentMs: number;
  isRemoved = false;

  helloReceivedMs: number;
  /** It reported the master as down (flag master_down). */
  reportsMasterDown = false;
  masterDownReplyMs: number;
  /** The Sentinel that it voted for. */
  leader: string | undefined;
  leaderEpoch = 0;

  constructor(id: string, address: Address, master: Master, nowMs: number) {
    this.name = id;
    this.runId = id;
    this.address = address;
    this.master = master;
    this.link = new Link(false, nowMs);
    this.downAfterMs = master.downAfterMs;
    this.helloSentMs = nowMs;
    this.helloReceivedMs = nowMs;
    this.masterDownReplyMs = nowMs;
  }
}

export type Instance = Master | Replica | PeerSentinel;

/** The master of an instance, or the master itself. */
export function masterOf(instance: Instance): Master {
  return instance.kind === 'master' ? instance : instance.master;
}
