/** Defines what `trib slowlog`, `trib clients` and `trib keys --hottest` report as data. Names from servers are escaped. */

/** A node that is down, or denies the command. */
export interface Unavailable {
  readonly node: string;
  readonly reason: string;
}

export interface SlowCommand {
  readonly command: string;
  /** Its first key, or the pattern of KEYS. */
  readonly key: string | null;
  readonly count: number;
  readonly totalMs: number;
  readonly longestMs: number;
  /** Since its last occurrence, by the clock of that node. */
  readonly lastAgoSeconds: number;
  /** The one with the most time first. A client is a host, with its name if it has one. */
  readonly nodes: readonly string[];
  readonly clients: readonly string[];
  /** On request: those of the longest occurrence, as far as the log has them. null if they could include a password. */
  readonly arguments?: readonly string[] | null;
}

export interface SlowlogReport {
  /** The most total time first. */
  readonly commands: readonly SlowCommand[];
  readonly unavailable: readonly Unavailable[];
}

export interface ClientGroup {
  readonly host: string;
  readonly user: string;
  readonly name: string;
  readonly connections: number;
  /** Without a command for a minute, and not blocked. */
  readonly idle: number;
  readonly blocked: number;
  readonly bufferBytes: number;
  /** The most frequent of their last commands. */
  readonly command: string;
  /** The node of whose connections or memory they take the largest share. */
  readonly node: string;
  readonly largest: { readonly node: string; readonly id: string; readonly bufferBytes: number };
}

export interface NodeClients {
  readonly node: string;
  /** All that count for maxclients: also replicas and the cluster bus. */
  readonly connections: number;
  readonly maxClients: number | null;
  readonly bufferBytes: number;
}

export interface ClientsReport {
  /** Those that take the largest share of a node first. */
  readonly groups: readonly ClientGroup[];
  /** The nearest to its maxclients first. */
  readonly nodes: readonly NodeClients[];
  readonly unavailable: readonly Unavailable[];
}
