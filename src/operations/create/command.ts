/** `trib create`: creates a cluster from empty nodes, listed on the command line or in a topology file. */

import { boolean, string } from '@oclif/core/flags';
import { approvesAll } from '../../cli/access/environment.ts';
import { clusterOfFile, parseCluster, takeProfile } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import {
  type FlagsOf,
  planFlags,
  riskFlag,
  volumeFlags,
  waitForNodesFlags,
  wholeNumber,
} from '../../cli/flags/shared.ts';
import { refuseOtherCluster } from '../../cli/profiles/own-cluster.ts';
import { Asker } from '../../cli/questions/ask.ts';
import { askForOne, askForText } from '../../cli/questions/prompts.ts';
import { operateOrContinue } from '../../cli/runs/repeated.ts';
import type { RepeatableLine } from '../../cli/runs/repetition.ts';
import { ifThrown } from '../../client/command.ts';
import type { Layout } from '../../cluster/placement/layout.ts';
import { fewestMasters, masterCount } from '../../cluster/placement/new-cluster.ts';
import { counted } from '../../core/counted.ts';
import { messageOf, TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import {
  type Endpoint,
  formatAddress,
  mention,
  parseAddress,
  parseEndpoints,
} from '../../protocol/text/addresses.ts';
import { isTopologyFile, layoutIn } from '../topology/file.ts';
import { createOutput } from '../topology/lines.ts';
import { createFrom } from '../topology/run.ts';
import { continuesPlan } from './earlier.ts';
import { output, rejoinOutput } from './lines.ts';
import { withNextSteps } from './next-steps.ts';
import { create, waitsOf } from './run.ts';

type Flags = FlagsOf<typeof Create.flags>;

export class Create extends TribCommand {
  static override group = { name: 'nodes', position: 1 } as const;
  static override summary = 'Create a cluster from empty nodes.';
  static override description =
    'Divides the 16384 slots among the masters and assigns each replica to a master, on another host if possible. Nodes must be empty and not part of a cluster, unless you give --reset.\n\nReturns when the cluster accepts writes: within a second if every master has a replica and the usual settings, otherwise after the node timeout of the masters, at most 5 s.\n\nWith a topology file (see trib help apply) instead of addresses, nodes get the roles, weights and zones in the file. If the nodes already form that cluster, nothing is changed.';
  static override usage = 'create HOST:PORT HOST:PORT HOST:PORT... [--replicas N] | create FILE';
  static override examples = [
    '<%= config.bin %> create 10.0.0.1:7000 10.0.0.2:7000 10.0.0.3:7000',
    '<%= config.bin %> create 127.0.0.1:7000 127.0.0.1:7001 127.0.0.1:7002 127.0.0.1:7003 127.0.0.1:7004 127.0.0.1:7005 --replicas 1 --yes',
    '<%= config.bin %> create cluster.yaml',
    '<%= config.bin %> create 10.0.0.1:7000 10.0.0.2:7000 10.0.0.3:7000 --yes --wait-for-nodes 60s --if-not-exists',
  ];
  static override flags = {
    replicas: wholeNumber({
      summary: 'Number of replicas for each master; 0 by default, but a terminal asks.',
      helpValue: 'N',
      min: 0,
      max: 1000,
    }),
    wait: boolean({
      summary:
        'Also wait until every replica is connected to its master, and listed for clients. --no-wait: return before the cluster accepts writes.',
      allowNo: true,
    }),
    'allow-few-masters': boolean({
      summary: 'Allow one or two masters. Automatic failover needs at least three.',
    }),
    'if-not-exists': boolean({
      summary: 'Succeed if the nodes form a cluster already, and finish one that is half made.',
    }),
    rejoin: string({
      summary:
        'Also bring back members that have returned at new addresses or without their files. Takes a DNS name that resolves to all nodes, such as a headless Service of Kubernetes.',
      helpValue: 'HOST:PORT',
      dependsOn: ['if-not-exists'],
    }),
    reset: boolean({
      summary: 'First reset the nodes, which must know no other node. Keys need --allow-data-loss.',
    }),
    'allow-data-loss': { ...riskFlag('With --reset: delete all keys of the nodes.'), dependsOn: ['reset'] },
    ...volumeFlags,
    ...waitForNodesFlags,
    ...planFlags,
  };

  override async run(): Promise<void> {
    const { flags, words } = await this.read(Create);
    const { cluster: named, rest } = await takeProfile(words);
    const [file = ''] = rest;
    const layout = isTopologyFile(rest) ? await layoutFor(file, flags) : undefined;
    const cluster =
      layout === undefined ? await parseCluster(words) : await clusterOfFile(named, layout.nodes);
    const given = cluster.seeds;
    const session = await this.session(flags, cluster);
    if (layout !== undefined) await refuseOtherCluster(layout.nodes, file, session);
    const question = 'Can I set the above configuration?';
    const setup = {
      output: layout === undefined ? (flags.rejoin === undefined ? output : rejoinOutput) : createOutput,
      flags,
      question,
      questionOnPipe: asRedisCli(question),
    };
    const mode = {
      reset: flags.reset,
      ifNotExists: flags['if-not-exists'],
      rejoins: flags.rejoin !== undefined,
    };
    const requestOf =
      (...words: unknown[]) =>
      (): RepeatableLine => ({
        words: ['create', ...words],
        resumes: (plan, topology) => continuesPlan(mode, plan, topology),
      });
    const options = {
      ...waitsOf(flags.wait),
      ifNotExists: flags['if-not-exists'],
      reset: flags.reset,
      allowFewMasters: flags['allow-few-masters'],
    };
    if (layout !== undefined) {
      const operation = withNextSteps(createFrom, session);
      return operateOrContinue(session, { ...setup, request: requestOf(layout) }, operation, {
        ...options,
        layout,
        file,
      });
    }

    const asker = new Asker(session);
    const hasTls = session.connection.tls !== undefined;
    const nodes = (given.length > 0 ? given : await askForNodes(asker, hasTls)).map(({ host, port }) => ({
      host,
      port,
    }));
    const twice = nodes.map(formatAddress).find((name, at, names) => names.indexOf(name) < at);
    if (twice !== undefined) throw new TribError('usage', say`${mention(twice)} was given more than once.`);
    if (session.dialect !== undefined)
      options.allowFewMasters ||= await acceptsFewMasters(nodes.length, flags, asker);
    const replicas = flags.replicas ?? (this.mayAsk(flags) ? await askForReplicas(nodes.length) : 0);
    const rejoin = flags.rejoin === undefined ? undefined : parseAddress(flags.rejoin);
    const operation = withNextSteps(create, session);
    await operateOrContinue(session, { ...setup, request: requestOf(nodes, replicas) }, operation, {
      ...options,
      nodes,
      replicas,
      rejoin,
    });
  }
}

function layoutFor(file: string, { replicas, rejoin }: Flags): Promise<Layout> {
  if (rejoin !== undefined)
    throw new TribError('usage', '--rejoin does not work with a topology file. List the nodes instead.');
  if (replicas === undefined) return layoutIn(file);
  throw new TribError(
    'usage',
    say`--replicas does not work with a topology file. Set "replicas" in ${file}.`,
  );
}

function asRedisCli(question: string): string {
  return `${question} (type 'yes' to accept): `;
}

/** valkey-cli creates one or two masters after a question of its own. Without a yes, redis-cli's refusal follows. */
async function acceptsFewMasters(nodeCount: number, flags: Flags, asker: Asker): Promise<boolean> {
  const masters = masterCount(nodeCount, flags.replicas ?? 0);
  if (masters === 0 || masters >= fewestMasters) return false;
  if (flags.yes || approvesAll(process.env)) return true;
  const question = `Valkey cluster requires at least ${fewestMasters} primary nodes for automatic failover. Are you sure?`;
  // The pipe has no answer.
  return asker.confirm(question, asRedisCli(question)).catch(ifThrown(TribError, false));
}

/** Asks only if the nodes are enough for replicas. */
async function askForReplicas(nodeCount: number): Promise<number> {
  const choices = Array.from({ length: Math.floor(nodeCount / fewestMasters) }, (_, replicas) => {
    const masters = masterCount(nodeCount, replicas);
    const hasSpares = masters * (replicas + 1) < nodeCount;
    const each = `${hasSpares ? 'at least ' : ''}${counted(replicas, 'replica')} each`;
    return {
      name: `${counted(masters, 'master')}, ${replicas === 0 ? 'no replicas, no failover' : each}`,
      value: String(replicas),
    };
  });
  return choices.length < 2 ? 0 : Number(await askForOne('How many replicas for each master?', choices, '1'));
}

async function askForNodes(asker: Asker, hasTls: boolean): Promise<Endpoint[]> {
  if (!asker.hasPrompts) {
    throw new TribError('usage', 'Missing HOST:PORT. A cluster needs at least three nodes.');
  }
  const problemWith = (text: string): string | undefined => {
    try {
      const needsTls = parseEndpoints(text.split(/[\s,]+/)).some(({ tls }) => tls);
      return needsTls && !hasTls ? 'For rediss://, run trib create with --tls.' : undefined;
    } catch (error) {
      return messageOf(error);
    }
  };
  const answer = await askForText('Nodes of the cluster (host:port host:port ...):', problemWith);
  return parseEndpoints(answer.split(/[\s,]+/));
}
