/** Implements AUTH and HELLO. Source: Redis acl.c authCommand, networking.c helloCommand. */

import { bulk, error, integer, map, OK } from '../../../protocol/resp/encode.ts';
import { parseInteger } from '../../commands/table/arguments.ts';
import { SYNTAX_ERROR } from '../../commands/table/errors.ts';
import { modulesReply } from '../../commands/table/modules.ts';
import type { CommandRow, Reply } from '../../commands/table/row.ts';
import { greetingOf } from '../../config/version.ts';
import type { Context } from '../node.ts';
import { INVALID_NAME, isPrintable } from './name.ts';

const WRONG_PASSWORD = error('WRONGPASS invalid username-password pair or user is disabled.');

function authenticate(
  { node, client }: Context,
  argv: readonly string[],
  user: string,
  password: string,
): boolean {
  return node.acl.authenticate(client, user, password, argv[0] as string);
}

function auth(context: Context, argv: readonly string[]): Reply {
  if (argv.length > 3) return SYNTAX_ERROR;
  const [, first, second] = argv as readonly [string, string, string?];
  context.redact(1);
  if (second !== undefined) {
    context.redact(2);
    return authenticate(context, argv, first, second) ? OK : WRONG_PASSWORD;
  }
  if (context.node.acl.defaultUser.nopass) {
    return error(
      'ERR AUTH <password> called without any password configured for the default user. ' +
        'Are you sure your configuration is correct?',
    );
  }
  return authenticate(context, argv, 'default', first) ? OK : WRONG_PASSWORD;
}

function describe(context: Context): Reply {
  const { client, node } = context;
  const { server, version } = greetingOf(node.config);
  const zone = node.config.text('availability-zone');
  const fields: [string, string][] = [
    ['server', bulk(server)],
    ['version', bulk(version)],
    ['proto', integer(client.resp)],
    ['id', integer(client.id)],
    ['mode', bulk(node.mode)],
    ...(node.mode === 'sentinel' ? [] : [['role', bulk(node.replication.role)] as [string, string]]),
    ['modules', modulesReply(node.commands, client.resp)],
    ...(zone === '' ? [] : [['availability_zone', bulk(zone)] as [string, string]]),
  ];
  return map(
    fields.flatMap(([name, value]) => [bulk(name), value]),
    client.resp,
  );
}

function hello(context: Context, argv: readonly string[]): Reply {
  const { client, node } = context;
  let version = client.resp;
  if (argv.length >= 2) {
    const wanted = parseInteger(argv[1] as string);
    if (wanted === undefined) return error('ERR Protocol version is not an integer or out of range');
    if (wanted !== 2 && wanted !== 3) return error('NOPROTO unsupported protocol version');
    version = wanted;
  }
  let login: readonly [user: string, password: string] | undefined;
  let name: string | undefined;
  for (let i = 2; i < argv.length; i++) {
    const option = argv[i] as string;
    const word = option.toUpperCase();
    if (word === 'AUTH' && i + 2 < argv.length) {
      context.redact(i + 1);
      context.redact(i + 2);
      login = [argv[i + 1] as string, argv[i + 2] as string];
      i += 2;
    } else if (word === 'SETNAME' && i + 1 < argv.length) {
      name = argv[++i] as string;
      if (!isPrintable(name)) return INVALID_NAME;
      // Before Redis 7.2, the name was set even if HELLO failed.
      if (!node.commands.has('7.2.0')) client.name = name;
    } else {
      return error(`ERR Syntax error in HELLO option '${option}'`);
    }
  }
  if (login !== undefined && !authenticate(context, argv, ...login)) return WRONG_PASSWORD;
  if (!client.authenticated) {
    const proto = node.commands.answersAs('7.2.0') ? '<proto> ' : '';
    return error(
      `NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO ${proto}AUTH <user> <pass> ` +
        'option can be used to authenticate the client and select the RESP protocol version at the same time',
    );
  }
  if (name !== undefined) client.name = name;
  client.resp = version;
  return describe(context);
}

const flags = ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'sentinel', 'allow_busy'] as const;

export const authRows: readonly CommandRow<Context>[] = [
  {
    name: 'auth',
    arity: -2,
    flags,
    categories: ['connection'],
    keySpecs: [],
    summary: 'Authenticates the connection',
    since: '1.0.0',
    group: 'connection',
    complexity: 'O(1)',
    handler: auth,
  },
  {
    name: 'hello',
    arity: -1,
    flags,
    categories: ['connection'],
    keySpecs: [],
    summary: 'Sets the protocol version; can also authenticate and name the connection',
    since: '6.0.0',
    group: 'connection',
    complexity: 'O(1)',
    handler: hello,
  },
];
