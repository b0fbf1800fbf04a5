/** Continues with an existing local cluster: nodes that have ended are restarted with the files on their disk. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { viewsOf } from '../../cluster/model/topology.ts';
import { withPool } from '../../context/open-pool.ts';
import type { OperationOptions } from '../../context/options.ts';
import { systemClock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { unlessSystemError } from '../../core/expected-errors.ts';
import { replaceFile } from '../../core/replace-file.ts';
import { withContext } from '../../engine/with-context.ts';
import type { TribEvent } from '../../events/events.ts';
import { warning } from '../../events/events.ts';
import { withRightsToLoad } from '../../local/default-user.ts';
import type { Directives } from '../../local/directives.ts';
import { lastValue, savedDirectives } from '../../local/directives.ts';
import type { Listening } from '../../local/listening.ts';
import { hostOfNodes } from '../../local/listening.ts';
import { credentialsFor, requireSamePassword } from '../../local/password.ts';
import { isRunning, type NodeAccess, stopProcesses, waitUntilReady } from '../../local/process.ts';
import type { StartRequest } from '../../local/start.ts';
import { ACL_FILE, configFileOf, type RunningNode, restartNodes, type Up } from '../../local/start.ts';
import {
  addressOf,
  type LocalCluster,
  type LocalNode,
  readState,
  savedNode,
  sentinelsIn,
  serversIn,
  writeState,
} from '../../local/state.ts';
import { type TlsChoice, testTls, tlsFilesOf } from '../../local/tls.ts';
import type { Address, Credentials } from '../../protocol/text/addresses.ts';
import { untilListed } from '../../steps/waits/until-listed.ts';
import { askLocalServer } from '../../survey/sentinels.ts';
import { checkedParts, checkTopology } from '../check/run.ts';
import { create } from '../create/run.ts';
import { singleAttempt, untilReady } from '../wait/run.ts';
import { readiness, untilGroupReady } from './group.ts';
import { evictionWarnings, mergeDirectives } from './kept-directives.ts';
import { mappedAddresses } from './mapped-ports.ts';
import { replaceEndedMasters } from './successors.ts';

/** What `trib up` is told also about a cluster that exists. */
export interface ClusterRequest extends Listening, Pick<StartRequest, 'aclText'> {
  /** The caller holds its lock. */
  readonly dir: string;
  /** Accept a cluster that runs already, and finish one that is half made. */
  readonly ifNotExists: boolean;
  /** Per master. */
  readonly replicas: number;
  readonly nodeTimeoutMs: number;
  /** Those of the user. */
  readonly directives: Directives;
  /** The password of the nodes, and its user. Undefined: none. */
  readonly credentials: Credentials | undefined;
  /** Undefined: no TLS. */
  readonly tls: TlsChoice | undefined;
}

export const persistenceDirectives: Directives = [['appendonly', 'yes']];

/** The cluster of the folder, if `trib up` goes on with it. Without --keep, it has ended with its last node. */
export function clusterToContinue({
  dir,
  ifNotExists,
}: Pick<ClusterRequest, 'dir' | 'ifNotExists'>): LocalCluster | undefined {
  const cluster = readState(dir);
  if (cluster === undefined || ifNotExists) return cluster;
  const isAlive = cluster.kept !== undefined || cluster.nodes.some(isRunning);
  return isAlive && !cluster.nodes.every(isRunning) ? cluster : undefined;
}

/**
 * Restarts the ended nodes and returns when the cluster serves clients. If it does not, stops the restarted nodes and
 * throws a TribError. Returns undefined for a cluster that has never been ready and has no keys.
 */
export async function* restartCluster(
  { dir, ...given }: ClusterRequest,
  former: LocalCluster,
  signal: AbortSignal,
): AsyncGenerator<TribEvent, Up | undefined> {
  if (former.nodes.length === 0) return undefined;
  const credentials = requireSameCredentials(dir, former, given.credentials);
  requireSameTls(dir, former, given.tls);
  const tls = former.tls && (await testTls(tlsFilesOf(dir, former.tls)));
  const isHalfMade = former.starting !== undefined;
  const access = { signal, credentials, tls: tls?.settings };
  if (isHalfMade) await untilStartedOrEnded(dir, former.nodes, access);
  const running = former.nodes.filter(isRunning);
  const ended = former.nodes.filter((node) => !running.includes(node));
  const { engine, program } = former;
  const kept = former.kept && { ...former.kept, nodeTimeoutMs: given.nodeTimeoutMs };
  const { nodeTimeoutMs, replicas = given.replicas } = kept ?? former.inMemory ?? given;
  const merged = mergeDirectives(dir, former, given.directives);
  const directives = [...(kept === undefined ? [] : persistenceDirectives), ...merged];
  yield* evictionWarnings(former.directives, merged).map((text) => warning(text));
  let cluster = mayChangeAddress(former) ? changeAddress(dir, former, given) : former;
  const { bind, announce, nameIp } = cluster;
  if (given.aclText !== undefined) yield* offerAclFile(dir, former, given.aclText);
  if (former.tls === 'made' && announce !== former.announce)
    yield warning(
      `The certificate has the addresses of the first start, so clients that verify ${announce} can refuse it. A cluster in another --dir gets a new one.`,
    );
  const request = {
    ownDirectives: await mappedAddresses(dir, former, access),
    engine,
    program,
    dir,
    nodeTimeoutMs,
    directives,
    credentials,
    tls,
    bind,
    announce,
    nameIp,
  };
  const started: RunningNode[] = [];
  const restart = async (nodes: readonly LocalNode[]): Promise<void> => {
    if (nodes.length === 0) return;
    const processes = await restartNodes(request, nodes, systemClock, (prepared) => {
      const now = new Map(prepared.map((node) => [node.port, savedNode(node)]));
      cluster = { ...cluster, nodes: cluster.nodes.map((node) => now.get(node.port) ?? node) };
      writeState(dir, cluster);
    });
    started.push(...processes);
  };
  const servers = serversIn(ended);
  grantRightsToLoad(dir, servers);
  try {
    // Sentinels that start before a master with data serves would replace it by a replica with older data.
    if (kept !== undefined) await restart(servers);
    if (isHalfMade && !(await hasKeys(cluster, access))) return undefined;
    await restart(sentinelsIn(ended));
    if (kept === undefined && servers.length > 0) {
      yield* replaceEndedMasters(cluster, nodeTimeoutMs, access);
      await restart(servers);
    }
    for await (const event of complete(cluster, replicas, access)) if (event.type !== 'finished') yield event;
    // Settings with which the cluster does not start are never saved.
    cluster = { ...cluster, kept, directives: savedDirectives(merged), starting: undefined };
    writeState(dir, cluster);
    return { cluster, processes: [...running.map(fromEarlierRun), ...started], changed: started.length > 0 };
  } catch (error) {
    await stopProcesses(started, systemClock);
    throw error;
  }
}

/** Finishes a half-made cluster whose nodes run, and waits until it is ready. */
async function* complete(
  { nodes, masterName, starting }: LocalCluster,
  replicas: number,
  options: OperationOptions,
): AsyncGenerator<TribEvent, void> {
  if (masterName !== undefined) return yield* untilGroupReady(nodes, options);
  const addresses = nodes.map(addressOf);
  if (starting !== undefined)
    yield* create({ ...options, nodes: addresses, replicas, ifNotExists: true, allowFewMasters: true });
  for await (const event of untilServing(addresses, options)) {
    yield event;
    if (event.type !== 'checked') continue;
    for (const { kind, message } of event.findings) if (kind === 'refuses-writes') yield warning(message);
  }
}

async function hasKeys({ nodes }: LocalCluster, options: OperationOptions): Promise<boolean> {
  return withPool(options, async (pool) => {
    for (const node of serversIn(nodes)) {
      const view = isRunning(node) ? await askLocalServer(pool, addressOf(node)) : undefined;
      if (view !== undefined && (view.keyCount > 0 || (view.loading && view.role === 'master'))) return true;
    }
    return false;
  });
}

/** The nodes of a killed `trib up` may still be starting, or end because they were never told to run. */
async function untilStartedOrEnded(
  dir: string,
  nodes: readonly LocalNode[],
  access: NodeAccess,
): Promise<void> {
  for (const node of serversIn(nodes)) {
    await waitUntilReady(fromEarlierRun(node), node.port, join(dir, node.dir), systemClock, access).catch(
      (error: unknown) => {
        if (isRunning(node)) throw error;
      },
    );
  }
}

/** Waits until the cluster serves clients and its replicas are connected and listed, then checks it. */
export function untilServing(
  seeds: readonly Address[],
  options: OperationOptions,
): AsyncGenerator<TribEvent, void> {
  // Ctrl-C takes effect when the start is complete.
  const waiting = { ...options, signal: undefined, client: singleAttempt(options.client) };
  return withContext(waiting, async function* (context) {
    const topology = await untilReady(context, { seeds, ...readiness, survey: checkedParts });
    if (topology === undefined) return;
    await untilListed(viewsOf(topology), context);
    yield* checkTopology(context, topology, { seeds });
  });
}

/** The password cannot be added or changed: running nodes, and the files of the others, still have the old one. */
function requireSameCredentials(
  dir: string,
  { password }: LocalCluster,
  given: Credentials | undefined,
): Credentials | undefined {
  if (password === undefined) {
    if (given === undefined) return undefined;
    throw new TribError(
      'usage',
      `The cluster in ${dir} was made without a password, which cannot be added now.`,
      {
        hint: 'Leave out --pass, --askpass and the directive requirepass, and unset REDISCLI_AUTH and VALKEYCLI_AUTH.',
      },
    );
  }
  const credentials = credentialsFor(dir, password, given);
  requireSamePassword(dir, password, credentials);
  return credentials;
}

/** Nodes that use an ACL file already keep their copies, which ACL SAVE may have changed. */
function* offerAclFile(
  dir: string,
  { nodes, directives = [] }: LocalCluster,
  text: string,
): Generator<TribEvent> {
  const copies = nodes.map((node) => join(dir, node.dir, ACL_FILE));
  const [first = ''] = copies;
  if (!lastValue(directives, 'aclfile'))
    for (const copy of copies) writeFileSync(copy, text, { mode: 0o600 });
  else if (withRightsToLoad(text) !== unlessSystemError(() => withRightsToLoad(readFileSync(first, 'utf8'))))
    yield warning(
      `The aclfile differs from the copies that the nodes keep, such as ${first}, and is not used. To change a user, send ACL SETUSER and ACL SAVE with trib call.`,
    );
}

/** A container returns with another address. Running nodes and the files of Sentinels would keep the old one. */
export function mayChangeAddress({ nodes, masterName }: LocalCluster): boolean {
  return masterName === undefined && !nodes.some(isRunning);
}

/** Nodes look for each other at the addresses in their nodes.conf. */
function changeAddress(
  dir: string,
  former: LocalCluster,
  { announce = former.announce, nameIp }: Listening,
): LocalCluster {
  const cluster = { ...former, announce, nameIp };
  const [from, to] = [hostOfNodes(former), hostOfNodes(cluster)];
  if (from === to) return cluster;
  for (const node of former.nodes)
    editFile(join(dir, node.dir, 'nodes.conf'), (text) => text.replaceAll(` ${from}:`, ` ${to}:`));
  return cluster;
}

function grantRightsToLoad(dir: string, servers: readonly LocalNode[]): void {
  for (const node of servers)
    for (const file of [ACL_FILE, configFileOf(false)]) editFile(join(dir, node.dir, file), withRightsToLoad);
}

function editFile(path: string, edit: (text: string) => string): void {
  if (!existsSync(path)) return;
  const before = readFileSync(path, 'latin1');
  const after = edit(before);
  if (after !== before) replaceFile(path, Buffer.from(after, 'latin1'));
}

function requireSameTls(dir: string, { tls }: LocalCluster, given: TlsChoice | undefined): void {
  if (given === undefined) return;
  if (tls === undefined) {
    throw new TribError('usage', `The cluster in ${dir} was made without TLS, which cannot be added now.`, {
      hint: 'Leave out --tls.',
    });
  }
  const files = tlsFilesOf(dir, tls);
  if (given === 'made' || isDeepStrictEqual(given, files)) return;
  throw new TribError('usage', `The cluster in ${dir} keeps its own certificate, ${files.cert}.`, {
    hint: 'Leave out --cert, --key and --cacert. To renew the certificate, replace the file.',
  });
}

/** A node that was started by an earlier run of trib, which cannot observe its exit status. */
function fromEarlierRun(node: LocalNode): RunningNode {
  return { ...node, ended: () => (isRunning(node) ? undefined : 'ended'), release: () => {} };
}
