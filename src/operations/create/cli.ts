/** Runs `trib create`: asks for missing nodes and starts the operation. */

import { Asker } from '../../cli/ask.ts';
import { type ChangeFlags, runChange } from '../../cli/change.ts';
import { approvesAll } from '../../cli/environment.ts';
import type { OpenSession } from '../../cli/session.ts';
import { fewestMasters, masterCount } from '../../cluster/placement.ts';
import { TribError } from '../../core/errors.ts';
import { type Endpoint, formatAddress, parseEndpoints } from '../../protocol/text/addresses.ts';
import { isTopologyFile, runCreateFrom } from '../topology/cli.ts';
import { output } from './lines.ts';
import { create } from './run.ts';

export interface CreateFlags extends ChangeFlags {
  readonly replicas?: number | undefined;
  /** Wait for masters to serve (undefined), for replicas to be connected too (true), or for neither (false). */
  readonly wait?: boolean | undefined;
  readonly 'if-not-exists': boolean;
  readonly 'allow-few-masters': boolean;
}

export async function runCreate(
  words: readonly string[],
  flags: CreateFlags,
  openSession: OpenSession,
): Promise<void> {
  const [file = ''] = words;
  if (isTopologyFile(words)) {
    if (flags.replicas !== undefined) {
      throw new TribError(
        'usage',
        `--replicas does not work with a topology file. Set "replicas" in ${file}.`,
      );
    }
    await runCreateFrom(file, flags, openSession);
    return;
  }
  let nodes = parseEndpoints(words);
  const session = await openSession(nodes);
  const asker = new Asker(session);
  if (nodes.length === 0) nodes = await askForNodes(asker);
  refuseTwice(nodes);
  const allowFewMasters =
    flags['allow-few-masters'] ||
    (session.dialect !== undefined && (await acceptsFewMasters(nodes.length, flags, asker)));
  const question = 'Can I set the above configuration?';
  await runChange(
    session,
    { output, asker, flags, question, questionOnPipe: `${question} (type 'yes' to accept): ` },
    (options) =>
      create({
        ...options,
        nodes: nodes.map(({ host, port }) => ({ host, port })),
        replicas: flags.replicas ?? 0,
        waitServing: flags.wait === true,
        serveAtOnce: flags.wait !== false,
        ifNotExists: flags['if-not-exists'],
        allowFewMasters,
      }),
  );
}

/** valkey-cli creates one or two masters after a question of its own. Without a yes, redis-cli's refusal follows. */
async function acceptsFewMasters(nodeCount: number, flags: CreateFlags, asker: Asker): Promise<boolean> {
  const masters = masterCount(nodeCount, flags.replicas ?? 0);
  if (masters === 0 || masters >= fewestMasters) return false;
  if (flags.yes || approvesAll(process.env)) return true;
  const question = `Automatic failover needs at least ${fewestMasters} masters, got ${masters}. Are you sure?`;
  try {
    return await asker.confirm(asker.onTerminal ? question : `${question} (type 'yes' to accept): `, '--yes');
  } catch (error) {
    // The pipe has no answer.
    if (error instanceof TribError) return false;
    throw error;
  }
}

async function askForNodes(asker: Asker): Promise<Endpoint[]> {
  if (!asker.onTerminal) {
    throw new TribError('usage', 'Missing HOST:PORT. A cluster needs at least three nodes.');
  }
  const problemWith = (text: string): string | undefined => {
    try {
      parseEndpoints(text.split(/[\s,]+/));
      return undefined;
    } catch (error) {
      return error instanceof Error ? error.message : String(error);
    }
  };
  const answer = await asker.text('Nodes of the cluster (host:port host:port ...):', problemWith);
  return parseEndpoints(answer.split(/[\s,]+/));
}

function refuseTwice(nodes: readonly Endpoint[]): void {
  const seen = new Set<string>();
  for (const node of nodes) {
    const name = formatAddress(node);
    if (seen.has(name)) throw new TribError('usage', `${name} was given more than once.`);
    seen.add(name);
  }
}
