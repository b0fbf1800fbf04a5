/**
 * Implements CLIENT LIST and CLIENT KILL, the latter with an address (the old form) or filters.
 * Source: Redis networking.c clientCommand.
 */

import { error, integer, OK, verbatim } from '../../../protocol/resp/encode.ts';
import { parseInteger } from '../../commands/table/arguments.ts';
import type { Reply } from '../../commands/table/row.ts';
import type { Client } from '../client.ts';
import { describeClient } from '../connections/describe.ts';
import type { Context } from '../node.ts';
import { type ClientFilters, parseFilters } from './client-filters.ts';

function matching(context: Context, { tests, skipsCaller }: ClientFilters): Client[] {
  const { node, client: caller, nowMs } = context;
  return [...node.clients.listed()].filter(
    (client) => !(skipsCaller && client === caller) && tests.every((test) => test(client, nowMs)),
  );
}

/** In Redis, all words after ID are ids, and there are no other filters beside it. */
function clientsById({ node }: Context, ids: readonly string[]): Client[] | string {
  const found: Client[] = [];
  for (const text of ids) {
    const id = parseInteger(text);
    if (id === undefined) return error('ERR Invalid client ID');
    const client = node.clients.byId(id);
    if (client) found.push(client);
  }
  return found;
}

export function list(context: Context, argv: readonly string[]): Reply {
  const { commands } = context.node;
  // Valkey reads ID as one filter among others.
  const hasFilters =
    commands.has('valkey-8.1.0') &&
    argv.length > 5 &&
    argv.slice(4).some((word) => parseInteger(word) === undefined);
  const byId =
    commands.release.brand === 'redis' && argv.length > 3 && argv[2]?.toLowerCase() === 'id' && !hasFilters;
  let shown: readonly Client[] | string;
  if (byId) shown = clientsById(context, argv.slice(3));
  else {
    const filters = parseFilters(context, argv);
    shown = typeof filters === 'string' ? filters : matching(context, filters);
  }
  if (typeof shown === 'string') return shown;
  return verbatim(
    shown.map((client) => `${describeClient(client, context.nowMs, commands)}\n`).join(''),
    context.resp,
  );
}

export function kill(context: Context, argv: readonly string[]): Reply {
  const oldForm = argv.length === 3;
  const filters = oldForm
    ? { tests: [({ address }: Client) => address === argv[2]], skipsCaller: false }
    : parseFilters(context, argv);
  if (typeof filters === 'string') return filters;
  const killed = matching(context, { ...filters, skipsCaller: filters.skipsCaller ?? true });
  for (const client of killed) {
    // The caller still receives the reply.
    if (client === context.client) client.end();
    else client.destroy();
  }
  if (!oldForm) return integer(killed.length);
  return killed.length === 0 ? error('ERR No such client') : OK;
}
