/**
 * Counts error replies for INFO. An error between a master and its replica means that their data may differ, so it is
 * logged and can stop the node.
 * Source: Redis server.c afterErrorReply.
 */

import { quote } from '../../config/value.ts';
import type { CommandNode } from '../node.ts';
import type { Command } from '../table/table.ts';
import type { Session } from './session.ts';

/** Beyond this number of codes, new ones of scripts are counted together, because scripts can return any text. */
const MAX_CODES = 128;

export class ErrorCounter {
  readonly #parts: CommandNode;

  constructor(parts: CommandNode) {
    this.#parts = parts;
  }

  /** `command` is undefined if the request was an unknown command. */
  count(session: Session, command: Command | undefined, reply: string): void {
    const { commands, stats } = this.#parts;
    stats.errorReplies++;
    const space = reply.slice(0, 33).indexOf(' ');
    let code = space > 0 ? reply.slice(1, space) : 'ERR';
    const isFromScript = command?.group === 'scripting';
    if (
      isFromScript &&
      stats.errors.size >= MAX_CODES &&
      !stats.errors.has(code) &&
      commands.answersAs('valkey-8.0.0')
    )
      code = 'ERRORSTATS_OVERFLOW';
    stats.errors.set(code, (stats.errors.get(code) ?? 0) + 1);
    if (session.kind === 'replica') this.logUnexpected('master', 'replica', command, reply);
    else if (session.kind === 'master') this.#errorToMaster(command, reply);
  }

  #errorToMaster(command: Command | undefined, reply: string): void {
    this.logUnexpected('replica', 'master', command, reply);
    const { config, log, replication } = this.#parts;
    const latest = replication.latestBacklog();
    if (latest !== undefined && config.flag('hide-user-data-from-log'))
      log('warning', 'hide-user-data-from-log is on, skip logging backlog content to avoid spilling PII.');
    else if (latest !== undefined) log('warning', `Latest backlog is: '${quote(latest)}'`);
    // A writable replica differs from its master by design.
    if (!config.flag('replica-read-only') || config.text('propagation-error-behavior') === 'ignore') return;
    this.#parts.fatal(
      `This replica panicked sending an error to its master after processing the command '${nameOf(command)}'`,
    );
  }

  /** Logs an error between a master and its replica, or from an AOF file. */
  logUnexpected(from: string, to: string, command: Command | undefined, reply: string): void {
    this.#parts.stats.unexpectedErrorReplies++;
    this.#parts.log(
      'warning',
      `== CRITICAL == This ${from} is sending an error to its ${to}: '${reply.slice(0, 4096).trimEnd()}' ` +
        `after processing the command '${nameOf(command)}'`,
    );
  }
}

function nameOf(command: Command | undefined): string {
  return command?.fullName ?? '<unknown>';
}
