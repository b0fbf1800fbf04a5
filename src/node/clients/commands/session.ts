/**
 * Implements PING, ECHO, SELECT, QUIT and RESET.
 * Source: Redis server.c pingCommand, networking.c resetCommand, db.c selectCommand.
 */

import { bulk, bulkArray, error, OK, PONG, simple } from '../../../protocol/resp/encode.ts';
import { parseInt32 } from '../../commands/table/arguments.ts';
import { DB_INDEX_OUT_OF_RANGE } from '../../commands/table/errors.ts';
import type { CommandRow, Reply } from '../../commands/table/row.ts';
import type { Context } from '../node.ts';

function ping(context: Context, argv: readonly string[]): Reply {
  const text = argv[1];
  if (argv.length > 2) return error("ERR wrong number of arguments for 'ping' command");
  if (context.client.kind === 'pubsub' && context.resp === 2) return bulkArray(['pong', text ?? '']);
  return text === undefined ? PONG : bulk(text);
}

function echo(_context: Context, argv: readonly string[]): Reply {
  return bulk(argv[1] as string);
}

function select(context: Context, argv: readonly string[]): Reply {
  const index = parseInt32(argv[1] as string);
  if (typeof index === 'string') return index;
  const { cluster, databases, commands } = context.node;
  const mayHaveSeveral = commands.answersAs('valkey-9.0.0');
  if (cluster !== undefined && databases.length === 1 && index !== 0 && !mayHaveSeveral)
    return error('ERR SELECT is not allowed in cluster mode');
  const db = databases[index];
  if (db === undefined) return DB_INDEX_OUT_OF_RANGE;
  context.client.db = db;
  return OK;
}

function quit(context: Context): Reply {
  context.client.end();
  return OK;
}

function reset(context: Context): Reply {
  const client = context.client;
  if (client.kind === 'replica' || client.kind === 'master')
    return error('ERR can only reset normal client connections');
  context.node.dispatch.discard(client);
  context.node.monitors.remove(client);
  context.node.pubsub.forget(client);
  context.node.tracking.disable(client);
  client.kind = 'normal';
  client.asking = false;
  client.readonly = false;
  client.noEvict = false;
  client.noTouch = false;
  client.importSource = false;
  client.replyMode = 'on';
  client.name = '';
  client.resp = 2;
  const first = context.node.databases[0];
  if (first) client.db = first;
  context.node.acl.logInAsDefault(client);
  return simple('RESET');
}

const common = { categories: ['connection'], keySpecs: [], group: 'connection', complexity: 'O(1)' } as const;

export const sessionRows: readonly CommandRow<Context>[] = [
  {
    ...common,
    name: 'ping',
    arity: -1,
    flags: ['fast', 'sentinel'],
    summary: 'Returns PONG or the given message',
    since: '1.0.0',
    tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
    handler: ping,
  },
  {
    ...common,
    name: 'echo',
    arity: 2,
    flags: ['loading', 'stale', 'fast'],
    summary: 'Returns the given message',
    since: '1.0.0',
    handler: echo,
  },
  {
    ...common,
    name: 'select',
    arity: 2,
    flags: ['loading', 'stale', 'fast'],
    summary: 'Selects the database of the connection',
    since: '1.0.0',
    handler: select,
  },
  {
    ...common,
    name: 'quit',
    arity: -1,
    flags: ['allow_busy', 'noscript', 'loading', 'stale', 'fast', 'no_auth'],
    summary: 'Closes the connection',
    since: '1.0.0',
    handler: quit,
  },
  {
    ...common,
    name: 'reset',
    arity: 1,
    flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'],
    summary: 'Resets the connection to its initial state',
    since: '6.2.0',
    handler: reset,
  },
];
