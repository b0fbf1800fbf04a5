/** Collects the facts about a plan from its servers and files. Changes nothing. */

import type { NodeClient } from '../../client/node-client.ts';
import { memoryOf } from '../../cluster/memory.ts';
import { nodeById, type Topology } from '../../cluster/topology.ts';
import { followFailovers } from '../../plan/follow-failovers.ts';
import type { Plan, Step } from '../../plan/plan.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { OperationOptions, Tools } from '../../runtime/options.ts';
import { poolOfSource } from '../../steps/import-keys/source.ts';
import { askServer } from './ask-server.ts';
import type { Denial, Facts, Flow, Load, Route, Server } from './facts.ts';
import { effortFor, measure } from './measure.ts';
import { findMismatches } from './mismatches.ts';
import { probeRights } from './probe-rights.ts';
import { type Need, needsOf } from './rights.ts';
import { type End, routesOf } from './routes.ts';

/** Keys are measured again if the data of their source has grown by this factor, and by more than a few buffers. */
const outdatedGrowth = 1.05;
const outdatedBytes = 500_000;

type Connect = (end: End, purpose?: string) => NodeClient;

export class Inspector {
  readonly #tools: Tools;
  readonly #options: OperationOptions;
  /** Measuring can take a second, so the second preflight uses the result of the first if it still holds. */
  readonly #measured = new Map<string, { readonly dataBytes: number; readonly loads: readonly Load[] }>();

  constructor(tools: Tools, options: OperationOptions) {
    this.#tools = tools;
    this.#options = options;
  }

  /** Throws a TribError if a server that answered the survey no longer does. */
  async inspect(plan: Plan, topology: Topology): Promise<Facts> {
    const { pool } = this.#tools;
    const sources = poolOfSource(pool, this.#options.sourceCredentials, this.#options.sourceTls);
    const connect: Connect = ({ id, address }, purpose) => (id === '' ? sources : pool).at(address, purpose);
    // The survey of the cluster does not include them.
    const joining = plan.steps.flatMap((step) =>
      step.kind === 'join' && nodeById(topology, step.node.id) === undefined ? step.node.id : [],
    );
    const answers = ({ id }: End): boolean =>
      id === '' || joining.includes(id) || nodeById(topology, id)?.view !== undefined;
    const present = followFailovers(plan, topology);
    try {
      const routes = await askRoutes(present, topology, answers, connect);
      let flows = await this.#measure(routes, topology, connect);
      const needs = (): Need[] => needsOf(present, flows, topology).filter(({ node }) => answers(node));
      let denials = await askDenials(needs(), connect);
      // A move uses MIGRATE if the user may not start an atomic migration.
      if (denials.length > 0 && plan.options.engine === 'auto' && flows.some(({ way }) => way === 'atomic')) {
        flows = flows.map((flow) => (flow.way === 'atomic' ? { ...flow, way: 'migrate' } : flow));
        denials = await askDenials(needs(), connect);
      }
      return { plan, topology, options: this.#options, flows, denials };
    } finally {
      sources.close();
    }
  }

  async #measure(routes: readonly Route[], topology: Topology, connect: Connect): Promise<Flow[]> {
    const steps = new Set(routes.map(({ step }) => step));
    const measureStep = async (step: Step): Promise<Flow[]> => {
      const own = routes.filter((route) => route.step === step);
      const effort = effortFor(own, routes, this.#options.dryRun === true);
      const name = JSON.stringify([
        step,
        effort,
        own.map(({ target }) => [target.id, ...(target.settings ?? [])]),
      ]);
      const { dataBytes } = memoryOf(own[0]?.source?.info ?? new Map());
      let known = this.#measured.get(name);
      if (known === undefined || dataBytes > known.dataBytes * outdatedGrowth + outdatedBytes) {
        const scope = { topology, effort, steps: steps.size, connect, nowMs: this.#tools.clock.nowMs() };
        known = { dataBytes, loads: await measure(step, own, scope) };
        this.#measured.set(name, known);
      }
      const { loads } = known;
      const mismatches = await Promise.all(own.map((route) => findMismatches(route, topology, connect)));
      return own.map((route, index) => ({
        ...route,
        ...(loads[index] as Load),
        mismatches: mismatches[index] ?? [],
      }));
    };
    return (await Promise.all([...steps].map(measureStep))).flat();
  }
}

function askRoutes(
  plan: Plan,
  topology: Topology,
  answers: (end: End) => boolean,
  connect: Connect,
): Promise<Route[]> {
  const servers = new Map<string, Promise<Server>>();
  const ask = (end: End): Promise<Server> => {
    const server = servers.get(nameOf(end)) ?? askServer(connect(end), end.id);
    servers.set(nameOf(end), server);
    return server;
  };
  return Promise.all(
    routesOf(plan, topology)
      .filter(({ target }) => answers(target))
      .map(async (route) => {
        const from = route.source !== undefined && answers(route.source) ? ask(route.source) : undefined;
        const [source, target] = await Promise.all([from, ask(route.target)]);
        return { ...route, source, target };
      }),
  );
}

async function askDenials(needs: readonly Need[], connect: Connect): Promise<Denial[]> {
  const byNode = new Map<string, Required<Need>>();
  for (const { node, commands, keys = [] } of needs) {
    const other = byNode.get(nameOf(node)) ?? { commands: [], keys: [] };
    byNode.set(nameOf(node), {
      node,
      commands: [...other.commands, ...commands],
      keys: [...other.keys, ...keys],
    });
  }
  const denials = await Promise.all(
    [...byNode.values()].map(({ node, commands, keys }) =>
      probeRights(connect(node, 'rights'), [...new Set(commands)], keys),
    ),
  );
  return denials.flat();
}

function nameOf({ id, address }: End): string {
  return id || formatAddress(address);
}
