/** Creates a cluster from separate nodes. */
import { findProblems, hasErrors } from '../../cluster/health.ts';
import type { Topology } from '../../cluster/topology.ts';
import { probeRights } from '../../engine/preflight/probe-rights.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { withTools } from '../../engine/with-tools.ts';
import { nodesInPlan } from '../../plan/assess.ts';
import type { CreatePlan } from '../../plan/plan.ts';
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';
import type { TribEvent } from '../../runtime/events.ts';
import type { OperationOptions, Tools } from '../../runtime/options.ts';
import { askNode, survey, surveyEach } from '../../survey/survey.ts';
import { type CreateRequest, planCreate } from './plan.ts';

export interface CreateOptions extends OperationOptions, Partial<Omit<CreateRequest, 'mayPromote'>> {
  /** Masters come first, as far as hosts allow. */
  readonly nodes: readonly Address[];
}

/**
 * Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, "timeout" if the nodes do
 * not join, and others.
 */
export function create(options: CreateOptions): AsyncGenerator<TribEvent, void> {
  return withTools(options, async function* (tools) {
    const topology = await surveyEach(tools.pool, options.nodes);
    yield { type: 'surveyed', topology };
    const request = {
      replicas: options.replicas ?? 0,
      waitServing: options.waitServing ?? false,
      serveAtOnce: options.serveAtOnce ?? false,
      mayPromote:
        options.serveAtOnce === true && (options.replicas ?? 0) > 0 && (await mayPromote(tools, topology)),
      allowFewMasters: options.allowFewMasters ?? false,
    };
    yield* runCreatePlan(planCreate(topology, request, tools.random), topology, tools, options);
  });
}

/** True if all nodes allow the commands of the step activate-masters. */
export async function mayPromote({ pool }: Tools, { nodes }: Topology): Promise<boolean> {
  const commands = ['cluster|replicate', 'cluster|failover', 'client|pause', 'dbsize', 'multi', 'exec'];
  const denials = nodes.map(({ address }) => probeRights(pool.at(address, 'promotion'), commands, []));
  return (await Promise.all(denials)).flat().length === 0;
}

/** Reply timeout of an announced address. */
const announcedTimeoutMs = 2000;

/** Executes the plan of a new cluster, then checks the result. */
export async function* runCreatePlan(
  plan: CreatePlan,
  topology: Topology,
  tools: Tools,
  options: OperationOptions,
): AsyncGenerator<TribEvent, void> {
  const finished = yield* runPlan(plan, topology, tools, options);
  if (finished.outcome !== 'done') {
    yield finished;
    return;
  }
  // Nodes may announce addresses that trib cannot reach, such as behind NAT, so use the given ones.
  const given = nodesInPlan(plan).map(({ address }) => address);
  const made = await survey(tools.pool, [plan.seed, ...given]);
  const findings = findProblems(made);
  yield { type: 'checked', topology: made, findings };
  const unreachable = await unreachableAnnounced(tools, made);
  if (unreachable.length > 0) yield announcedNote(unreachable);
  yield { ...finished, ok: !hasErrors(findings) };
}

/** Announced addresses that trib cannot reach, although it reaches the nodes at the given ones. */
async function unreachableAnnounced({ pool }: Tools, { nodes }: Topology): Promise<string[]> {
  const answers = await Promise.all(
    nodes.map(async ({ id, address, view }) => {
      const line = view?.lines.find((candidate) => candidate.id === id);
      if (line === undefined || line.ip === '') return [];
      const announced = { host: line.ip, port: line.port };
      if (formatAddress(announced) === formatAddress(address)) return [];
      const isReached = await askNode(pool, announced, { timeoutMs: announcedTimeoutMs }).then(
        (answer) => answer.id === id,
        () => false,
      );
      return isReached ? [] : [formatAddress(announced)];
    }),
  );
  return answers.flat();
}

function announcedNote(addresses: readonly string[]): TribEvent {
  const message = `Clients on this machine cannot reach the addresses that the nodes announce: ${addresses.join(', ')}. To make them reachable, set cluster-announce-ip and cluster-announce-port.`;
  return { type: 'note', severity: 'warning', message };
}
