/** `trib apply`: runs a saved plan, or changes a cluster to match a topology file. */

import { boolean } from '@oclif/core/flags';
import type { Others } from '../../cli/access/connection.ts';
import { clusterOfFile, type NamedCluster, parseCluster } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { nameOfFile, readNamedFile } from '../../cli/files/named-file.ts';
import { moveFlags, moveOptionsOf } from '../../cli/flags/move.ts';
import { type RestartFlags, restartFlags } from '../../cli/flags/restart.ts';
import {
  type ChangeFlags,
  copySetupFlags,
  dataLossFlags,
  downtimeFlags,
  guardFlags,
  planFlags,
  redirectFlags,
  volumeFlags,
  waitForNodesFlags,
} from '../../cli/flags/shared.ts';
import { sourceFlags } from '../../cli/flags/source.ts';
import { refuseOtherCluster } from '../../cli/profiles/own-cluster.ts';
import { isProfileName } from '../../cli/profiles/word.ts';
import { Runner } from '../../cli/runner.ts';
import { withSlotsLeft } from '../../cli/runs/output-of-rest.ts';
import { operateOrContinue } from '../../cli/runs/repeated.ts';
import { refuseFileAfterLoss } from '../../cli/runs/repetition.ts';
import type { Unfinished } from '../../cli/runs/saved-plans.ts';
import type { Session } from '../../cli/session.ts';
import { refuseFlags } from '../../cli/usage/words.ts';
import type { Layout } from '../../cluster/placement/layout.ts';
import { TribError } from '../../core/errors.ts';
import { nodesInPlan } from '../../plan/assess.ts';
import type { Plan } from '../../plan/plan.ts';
import { parsePlan } from '../../plan/plan-file.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { sameAddress } from '../../protocol/text/addresses.ts';
import { askSecret } from '../config/ask-secret.ts';
import { endingEarlierSyncs } from '../import/earlier-syncs.ts';
import { restartMeansOf } from '../restart/exec.ts';
import { parseTopologyFile } from '../topology/file.ts';
import { output } from '../topology/lines.ts';
import { applyLayout } from '../topology/run.ts';
import { outputOf } from './lines.ts';
import { refuseOtherDatabase } from './other-database.ts';
import { apply } from './run.ts';

const planOnlyFlags = Object.keys({ ...sourceFlags, ...restartFlags });
const topologyFlags = [
  'prune',
  'plan',
  'allow-few-masters',
  ...Object.keys(moveFlags).filter((name) => !['durable', 'no-save', 'no-promote'].includes(name)),
];

export class Apply extends TribCommand {
  static override group = { name: 'nodes', position: 8 } as const;
  static override summary = 'Run a saved plan, or change a cluster to match a topology file.';
  static override description =
    'FILE is a plan that was saved with --plan, or a topology file.\n\nPlan: steps that are done are skipped, so applying a plan again finishes it. If the plan no longer fits the cluster, nothing is changed and the exit code is 5. HOST:PORT lists the present addresses of its nodes, such as other forwarded ports.\n\nTopology file: new nodes join, replicas take over, slots move and replicas are assigned to their masters where the cluster differs from the file. Nodes that are not in the file are reported; --prune removes them.\n\nA topology file is YAML or JSON; trib export prints one. "nodes" lists the nodes, "masters" is the number of masters, and "replicas" the least number of replicas for each. Only "nodes" is required. A node is a HOST:PORT, or a mapping with "address" and any of "zone", "role" (master or replica), "replica-of" (the address of its master) and "weight" (its share of the slots, 1 by default).';
  static override usage = 'apply FILE [HOST:PORT|@NAME]';
  static override examples = [
    '<%= config.bin %> reshard 127.0.0.1:7000 --from all --to 8f30 --slots 100 --plan move.json --yes',
    '<%= config.bin %> apply move.json',
    '<%= config.bin %> apply cluster.yaml',
    '<%= config.bin %> apply cluster.yaml --prune --dry-run',
  ];
  static override flags = {
    prune: boolean({ summary: 'Remove nodes that are not in the topology file.' }),
    'allow-few-masters': boolean({ summary: 'Allow a new cluster with one or two masters.' }),
    ...copySetupFlags,
    ...downtimeFlags,
    ...redirectFlags,
    ...moveFlags,
    ...guardFlags,
    ...dataLossFlags,
    ...volumeFlags,
    ...waitForNodesFlags,
    ...planFlags,
    ...sourceFlags,
    ...restartFlags,
  };

  override async run(): Promise<void> {
    const { flags, words, given } = await this.read(Apply);
    const [file, ...others] = words;
    const oneFile = new TribError('usage', 'Expected one FILE: a plan or a topology file.');
    if (file === undefined || !others.every((word) => isProfileName(word) || /(^|:)\d+\b/.test(word)))
      throw oneFile;
    const named = await parseCluster(others);
    const text = await readNamedFile(file, { mayBePlan: true });
    if (!isPlan(text)) {
      if (named.seeds.length > 0 && named.profile === undefined) throw oneFile;
      refuseFlags(planOnlyFlags, given, `plans, and ${file} is a topology file`);
      const layout = await parseTopologyFile(text, nameOfFile(file));
      const session = await this.session(flags, await clusterOfFile(named, layout.nodes));
      await refuseOtherCluster(layout.nodes, nameOfFile(file), session);
      const question = 'Do you want to apply these changes?';
      const moveOptions = moveOptionsOf(flags, given);
      const words = ['topology', layout, flags.prune];
      const request = () => ({ words, moveOptions, isSame: (plan: Plan) => !renewsNodes(plan, layout) });
      return operateOrContinue(session, { output, flags, question, request }, applyLayout, {
        file,
        layout,
        prune: flags.prune,
        appliesLater: flags['dry-run'] && flags.plan !== undefined,
        serveAtOnce: true,
        allowFewMasters: flags['allow-few-masters'],
        moveOptions,
      });
    }
    const plan = parsePlan(text);
    refuseFlags(topologyFlags, given, `topology files, and ${file} is a plan`);
    refuseOtherDatabase(plan, others);
    refuseShownOnly(plan);
    const session = await this.session(flags, ...(await clustersOfPlan(plan, named)));
    refuseFileAfterLoss(file, plan);
    await applyPlan({ file, plan }, flags, this.advisingFor(session, plan));
  }
}

/** Such a plan only removes nodes that a second one adds again. A new plan does both. */
function renewsNodes({ steps }: Plan, { nodes }: Layout): boolean {
  return stepsOf(steps, 'reset').some(({ node }) =>
    nodes.some(({ address }) => sameAddress(address, node.address)),
  );
}

/** True for JSON with a "format" field, even if truncated. Topology files contain "nodes". */
function isPlan(text: string): boolean {
  return /^\s*\{/.test(text) && (/"format"\s*:/.test(text) || !/\bnodes\b/.test(text));
}

/** --json also shows plans that need more than their steps, and that --plan therefore never saves. */
function refuseShownOnly({ operation, steps }: Plan): void {
  if (operation === 'sync' || stepsOf(steps, 'sentinel-failover').length > 0)
    throw new TribError('usage', `This plan cannot be applied from a file. Run trib ${operation} itself.`);
}

/** The cluster and the source of a plan: its own profiles, unless the command line names another for the cluster. */
export async function clustersOfPlan(plan: Plan, named: NamedCluster): Promise<[NamedCluster, Others]> {
  const byName = (name: string | undefined): Promise<NamedCluster> =>
    parseCluster(name === undefined ? [] : [`@${name}`]);
  const cluster = named.seeds.length > 0 ? named : await byName(plan.profile);
  const source = await byName(plan.sourceProfile);
  const { profile } = source;
  const addresses = stepsOf(plan.steps, 'import-keys').map((step) => step.source);
  if (
    profile !== undefined &&
    !addresses.every((one) => profile.addresses.some((own) => sameAddress(own, one)))
  )
    throw new TribError(
      'unsafe',
      `The source of this plan is not an address of @${profile.name}. Run the import again.`,
    );
  return [cluster, { source, sharesTls: true }];
}

/** Runs the unfinished steps of a plan. */
export async function applyPlan(
  { file, plan }: Pick<Unfinished, 'file' | 'plan'>,
  flags: ChangeFlags & Partial<RestartFlags>,
  session: Session,
  { recoversAll = false } = {},
): Promise<void> {
  if (plan.operation !== 'restart' && (flags.exec ?? flags['restart-timeout']) !== undefined)
    throw new TribError(
      'usage',
      `--exec and --restart-timeout only work with the plan of a restart, not of ${plan.operation}.`,
    );
  const means = restartMeansOf({ exec: undefined, 'restart-timeout': undefined, ...flags });
  await refuseOtherCluster([{ address: plan.seed }, ...nodesInPlan(plan)], nameOfFile(file), session);
  const runner = new Runner(session, {
    output: await outputOf(plan, recoversAll),
    // A journal (.evidence) can stand in for the plan of its move, but it is not a plan file.
    planOrigin: file.endsWith('.evidence') ? undefined : { file, plan },
    flags,
    question: 'Do you want to run this plan?',
  });
  const secret = stepsOf(plan.steps, 'set-config').find(({ value }) => value === undefined);
  const options = { ...runner.options, ...means, secretValue: secret && (await askSecret(secret.name)) };
  await runner.run(endingEarlierSyncs(withSlotsLeft(apply({ ...options, plan, recoversAll }))));
}
