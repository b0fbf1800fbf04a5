/**
 * Checks whether a command may run, in Redis's order. The checks have no side effects.
 * Source: Redis server.c processCommand.
 */

import type { CommandNode } from '../node.ts';
import { unknownSubcommandBefore7 } from '../table/of-release.ts';
import { type Command, type CommandTable, flagBits } from '../table/table.ts';
import type { Session } from './session.ts';

export const NOT_ENOUGH_REPLICAS = 'NOREPLICAS Not enough good replicas to write.';

/** Returns the error for an unknown command. */
export function unknownCommand(table: CommandTable, argv: readonly string[]): string {
  const name = argv[0] as string;
  const isBefore7 = !table.has('7.0.0');
  if (table.find(name)?.subcommandByName && argv.length > 1) {
    if (isBefore7) return unknownSubcommandBefore7(argv);
    return `ERR unknown subcommand '${(argv[1] as string).slice(0, 128)}'. Try ${name.toUpperCase()} HELP.`;
  }
  const [quote, separator] = isBefore7 ? ['`', ', '] : ["'", ' '];
  let args = '';
  for (let i = 1; i < argv.length && args.length < 128; i++)
    args += quote + (argv[i] as string).slice(0, 128 - args.length) + quote + separator;
  return `ERR unknown command ${quote}${name.slice(0, 128)}${quote}, with args beginning with: ${args}`;
}

/** True if `setting` ("yes", "no" or "local") allows a protected command for this client. */
export function isAllowed(setting: string, session: Session): boolean {
  return setting === 'yes' || (setting === 'local' && isLocal(session));
}

/** True if the client is connected from this machine. */
export function isLocal(session: Pick<Session, 'address'>): boolean {
  const address = session.address;
  if (address === '' || address.startsWith('/')) return true;
  return address.startsWith('127.0.0.1:') || address.startsWith('[::1]:');
}

export function protectedRefusal(command: Command, session: Session, parts: CommandNode): string | undefined {
  const { name } = command.container ?? command;
  const directive = `enable-${name}-command`;
  if (isAllowed(parts.config.text(directive), session)) return undefined;
  return (
    `ERR ${name.toUpperCase()} command not allowed. If the ${directive} option is set to "local", ` +
    'you can run it from a local connection, otherwise you need to set this option in the configuration file, ' +
    'and then restart the server.'
  );
}

/** Number of replicas whose lag is at most min-replicas-max-lag. */
export function goodReplicas(parts: CommandNode): number {
  const maxLagSeconds = parts.config.number('min-replicas-max-lag');
  return parts.replication.replicas.filter(
    (replica) => replica.state === 'online' && replica.lagSeconds <= maxLagSeconds,
  ).length;
}

/** The error text for writes while the node cannot save its data. */
export function diskRefusal({ persistence }: CommandNode, session: Session): string | undefined {
  return session.simulated?.state === 'disk full'
    ? 'MISCONF Errors writing to the AOF file: No space left on device'
    : persistence.refusal;
}

/** True if the node is a read only replica for this client. */
export function isReadOnly({ replication, config }: CommandNode, session: Session): boolean {
  if (session.simulated?.state === 'read only') return true;
  return replication.role === 'replica' && session.kind !== 'master' && config.flag('replica-read-only');
}

const subscriberCommands: ReadonlySet<string> = new Set([
  'ping',
  'subscribe',
  'ssubscribe',
  'unsubscribe',
  'sunsubscribe',
  'psubscribe',
  'punsubscribe',
  'quit',
  'reset',
]);

/**
 * Checks after the cluster redirection: state of the node, its role and the kind of client. `bits` are the
 * command's flags, or for EXEC those of any queued command; `allBits` are the flags that all queued commands share.
 */
export function stateRefusal(
  parts: CommandNode,
  session: Session,
  command: Command,
  bits: number,
  allBits: number,
): string | undefined {
  const { config, replication } = parts;
  const isWrite = (bits & flagBits.write) !== 0;
  const refusal = diskRefusal(parts, session);
  // PING fails too, so that health checks notice.
  if (refusal !== undefined && (isWrite || command.name === 'ping') && session.kind !== 'master')
    return refusal;
  if (isWrite && replication.role === 'master') {
    const wanted = config.number('min-replicas-to-write');
    if (wanted > 0 && config.number('min-replicas-max-lag') > 0 && goodReplicas(parts) < wanted)
      return NOT_ENOUGH_REPLICAS;
  }
  const isReplica = replication.role === 'replica';
  if (
    isReplica &&
    session.takesRedirects &&
    parts.cluster === undefined &&
    replication.master !== undefined
  ) {
    const isRead = (bits & flagBits.readonly) !== 0 && !session.readonly;
    // During a failover the new master may redirect to this node, so the dispatcher delays the command.
    if ((isWrite || isRead) && parts.dispatch.pausedFor('failover')) return undefined;
    if (isWrite || isRead) return `REDIRECT ${replication.master.host}:${replication.master.port}`;
  }
  if (isWrite && isReadOnly(parts, session)) return "READONLY You can't write against a read only replica.";
  if (session.kind === 'pubsub' && session.resp === 2 && !subscriberCommands.has(command.fullName)) {
    return (
      `ERR Can't execute '${command.fullName}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET ` +
      'are allowed in this context'
    );
  }
  if (
    isReplica &&
    (allBits & flagBits.stale) === 0 &&
    !replication.linkUp &&
    !config.flag('replica-serve-stale-data')
  )
    return "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";
  if (parts.loading || session.simulated?.state === 'loading') {
    // During an asynchronous load, the old data set is still served.
    const refused = replication.asyncLoading
      ? (bits & flagBits.no_async_loading) !== 0
      : (allBits & flagBits.loading) === 0;
    if (refused) return 'LOADING Redis is loading the dataset in memory';
  }
  const keyspace = flagBits.write | flagBits.may_replicate | flagBits.readonly;
  if (session.kind === 'replica' && (bits & keyspace) !== 0)
    return "ERR Replica can't interact with the keyspace";
  return undefined;
}
