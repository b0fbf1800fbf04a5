/** Queries all settings and ACL users of nodes. */

import { createHash } from 'node:crypto';
import { type Command, isBarred, type Reply, ReplyError, refusal } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { type ClusterNode, nameOfNode } from '../cluster/model/topology.ts';
import type { Setup, SetupPart } from '../cluster/settings/setup.ts';
import { orWithFlag } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { joinText, say } from '../core/text.ts';
import { refTo } from '../plan/plan.ts';
import { parseAclList } from '../protocol/text/acl-rules.ts';
import { byAddress, mention } from '../protocol/text/addresses.ts';
import { canonicalName } from '../protocol/text/directives.ts';
import { versionOf } from '../protocol/text/server-replies.ts';
import { configGets } from './ask-settings.ts';

export interface SetupParts {
  /** Patterns for CONFIG GET. */
  readonly settings?: readonly string[];
  readonly users?: boolean;
  readonly categories?: boolean;
  /** The parts that a node may deny. */
  readonly optional?: readonly SetupPart[];
}

export const partsForUsers: SetupParts = {
  settings: ['master*', 'aclfile'],
  users: true,
  categories: true,
  optional: ['settings', 'categories'],
};
export const partsForJoiningNode: SetupParts = {
  settings: ['*'],
  users: true,
  categories: true,
  optional: ['settings', 'users', 'categories'],
};

/** What the change of a setting depends on. A pattern does not match hidden settings. */
export function partsForSetting(name: string): SetupParts {
  const users = ['requirepass', 'masterauth', 'masteruser', 'protected-mode'].includes(name);
  return { settings: ['*', name], users };
}

/** A password as an ACL rule. */
export function passwordRule(password: string | Buffer = ''): string {
  return password.length === 0 ? 'nopass' : `#${createHash('sha256').update(password).digest('hex')}`;
}

/** Throws a TribError if the node refuses a query or does not answer. */
export async function askSetup(pool: ClientPool, node: Setup['node'], parts: SetupParts): Promise<Setup> {
  const client = pool.at(node);
  const info = await client.info();
  const denied: SetupPart[] = [];
  const ask = async (part: SetupPart, commands: readonly Command[]): Promise<Buffer[][]> => {
    const replies = parts[part] ? await client.pipeline(commands, { repeatable: true }) : [];
    const error = replies.find((reply) => reply instanceof ReplyError);
    const bytesOf = (item: Reply): Buffer => (Buffer.isBuffer(item) ? item : Buffer.alloc(0));
    if (error === undefined) return replies.map((reply) => (Array.isArray(reply) ? reply.map(bytesOf) : []));
    if (!isBarred(error) || !parts.optional?.includes(part))
      throw refusal(node.address, commands[0] ?? [], error);
    denied.push(part);
    return [];
  };
  const words = (await ask('settings', configGets(parts.settings ?? []))).flat();
  const settings = new Map<string, { name: string; value: Buffer }>();
  for (let at = 0; at < words.length; at += 2) {
    const name = String(words[at]);
    settings.set(canonicalName(name), { name, value: words[at + 1] as Buffer });
  }
  const [lines = []] = await ask('users', [['ACL', 'LIST']]);
  const [names = []] = await ask('categories', [['ACL', 'CAT']]);
  const lists = await ask(
    'categories',
    names.map((name) => ['ACL', 'CAT', name]),
  );
  return {
    node,
    info,
    settings,
    ...parseAclList(lines, versionOf(info)),
    categories: new Map(
      lists.map((list, at) => [`@${names[at]}`, new Set(list.map((one) => String(one).toLowerCase()))]),
    ),
    denied,
    login: {
      user: String(settings.get('masteruser')?.value ?? ''),
      password: passwordRule(settings.get('masterauth')?.value),
    },
  };
}

/** In the order of the addresses. `isDenied`: a node lacks only because of the login or the rights. */
export async function surveySetups(pool: ClientPool, nodes: readonly ClusterNode[], parts: SetupParts) {
  let isDenied = nodes.some(({ refusal }) => refusal === 'denied');
  const ask = async (node: ClusterNode): Promise<Setup | { node: string; reason: string }> => {
    if (node.view === undefined)
      return { node: nameOfNode(node), reason: node.silence ?? 'It does not answer.' };
    try {
      return await askSetup(pool, refTo(node), parts);
    } catch (error) {
      if (!(error instanceof TribError)) throw error;
      isDenied ||= error.code === 'auth';
      return { node: nameOfNode(node), reason: error.message };
    }
  };
  const answers = await Promise.all(nodes.toSorted(byAddress).map(ask));
  return {
    setups: answers.filter((answer) => 'info' in answer),
    unknown: answers.filter((answer) => 'reason' in answer),
    isDenied,
  };
}

/** For a change. Throws a TribError ("unsafe", "auth") unless every node answers. */
export async function requireSetups(
  pool: ClientPool,
  nodes: readonly ClusterNode[],
  parts: SetupParts,
): Promise<Setup[]> {
  const { setups, unknown, isDenied } = await surveySetups(pool, nodes, parts);
  if (unknown.length === 0) return setups;
  const lines = unknown.map(({ node, reason }) => say`Cannot read ${mention(node)}: ${reason}`);
  const remedy = isDenied
    ? 'Check the password and the rights of the user there.'
    : 'These nodes must answer first, or the nodes would differ afterwards.';
  const skip = nodes.some(({ view }) => view === undefined)
    ? ' To change only the others now, add --skip-unreachable.'
    : '';
  throw new TribError(isDenied ? 'auth' : 'unsafe', joinText(lines), {
    unchanged: true,
    hint: skip === '' ? remedy : orWithFlag(remedy + skip, '--skip-unreachable'),
  });
}
