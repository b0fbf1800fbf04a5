/** Queries what the preflight needs to know about one server. Only reads. */

import { type Reply, ReplyError, refusal } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { writeSettings } from '../cluster/checks/refused-writes.ts';
import { parseUsers } from '../cluster/settings/acl-users.ts';
import { disklessLoad, preloadFile, saveSettings } from '../cluster/settings/persistence.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import { infoLoadedModules, parseInfo } from '../protocol/text/info.ts';
import { requestLimitSettings } from '../protocol/text/request-limit.ts';
import { serverHasBug } from '../protocol/text/server-bugs.ts';
import { serverHas, versionOf } from '../protocol/text/server-replies.ts';
import { askSettings } from '../survey/ask-settings.ts';
import { librariesIn } from '../survey/libraries.ts';
import { hasConsumers } from './ask-consumers.ts';
import type { Server } from './facts.ts';
import type { PlannedRoute } from './routes.ts';

/** Throws a TribError if the server does not answer. */
export async function askServer(
  client: NodeClient,
  id: string,
  routes: readonly PlannedRoute[],
): Promise<Server> {
  const questions = [['INFO'], ['INFO', 'commandstats'], ['ACL', 'LIST'], ['FUNCTION', 'LIST', 'WITHCODE']];
  const [[text, stats, users, functions], settings, secrets] = await Promise.all([
    client.pipeline(questions, { repeatable: true }),
    askSettings(client, [
      ...writeSettings,
      ...requestLimitSettings,
      ...saveSettings,
      disklessLoad,
      preloadFile,
    ]),
    askSettings(client, ['requirepass', 'masterauth']),
  ]);
  // Without INFO, the server would seem to have no keys and no memory limit.
  if (text instanceof ReplyError) throw refusal(client.address, ['INFO'], text);
  const info = parseInfo(`${text}\n${stats}`);
  const { brand, major } = versionOf(info);
  const { host, port } = client.address;
  const isAtRisk =
    serverHasBug(info, 'crashes-with-blocked-consumers') &&
    routes.some(({ way, source }) => way === 'migrate' && source?.id === id);
  const mayUnlink =
    brand === 'valkey' &&
    !serverHas(info, 'migrates-without-fork') &&
    routes.some(({ way, source }) => way === 'atomic' && source?.id === id);
  return {
    id,
    address: { host, port },
    name: formatAddress(client.address),
    info,
    loadedModules: infoLoadedModules(String(text)),
    settings,
    hasPassword: Boolean(secrets?.get('requirepass')),
    lacksMasterauth: secrets?.get('masterauth') === '',
    users: Array.isArray(users) ? parseUsers(users.map(String)) : major < 6 ? new Map() : undefined,
    libraries: librariesOf(functions, major),
    hasFatalConsumers: isAtRisk && (await hasConsumers(client, info)),
    deletesLazily: mayUnlink ? await deletesLazily(client) : undefined,
  };
}

async function deletesLazily(client: NodeClient): Promise<boolean | undefined> {
  const name = 'lazyfree-lazy-server-del';
  const value = (await askSettings(client, [name]))?.get(name);
  return value === undefined ? undefined : value === 'yes';
}

function librariesOf(reply: Reply | undefined, major: number): Server['libraries'] {
  if (!(reply instanceof ReplyError)) return librariesIn(reply);
  return major < 7 ? 'unsupported' : 'unknown';
}
