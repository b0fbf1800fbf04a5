/** Collects the facts about a plan from its servers and files. Changes nothing. */

import { spareConnections } from '../client/allowance.ts';
import type { Peer } from '../client/peer.ts';
import { nodeById, type Topology, viewsOf } from '../cluster/model/topology.ts';
import { memoryOf } from '../cluster/settings/memory.ts';
import type { Context } from '../context/context.ts';
import { groupBy } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { asWiped } from '../plan/after-wipe.ts';
import { changesBetween } from '../plan/changes.ts';
import { followFailovers } from '../plan/follow-failovers.ts';
import type { Plan, Step } from '../plan/plan.ts';
import { outsidersOf, stepsOf } from '../plan/steps/kinds.ts';
import { type End, idsOf } from '../plan/steps/step-kind.ts';
import { wipedBy } from '../plan/steps/wipe.ts';
import { serverOfPlan } from '../survey/addresses.ts';
import { probeRights } from '../survey/probe-rights.ts';
import { askSourceInfo, poolOfSource } from '../transfer/source.ts';
import { overwrittenLibraries } from './applications.ts';
import { askModuleFacts } from './ask-modules.ts';
import { askBrokenPaths } from './ask-paths.ts';
import { askServer } from './ask-server.ts';
import { askJoiningNodes, askRewriteRisks, askSetupFacts, askUsersInUse } from './ask-setups.ts';
import { chooseDialect } from './choose-engine.ts';
import { LettuceFinder } from './client-libraries.ts';
import { hasRules } from './compactions.ts';
import { askCopying } from './copying.ts';
import { askDataFiles } from './data-files.ts';
import {
  type Connect,
  type Denial,
  type Facts,
  type Flow,
  keyOfEnd,
  type Load,
  type Route,
  type Server,
  serversOf,
} from './facts.ts';
import { RuleFinder } from './find-rules.ts';
import { missesAtomicMoves } from './indexes.ts';
import { LargeSlotFinder } from './large-slots.ts';
import { askLeftovers } from './leftover-keys.ts';
import { LoadWatch } from './load-watch.ts';
import { effortFor, measure } from './measure.ts';
import { findMismatches } from './mismatches.ts';
import { movesBesideOtherDatabases } from './other-databases.ts';
import { PathProbe } from './probe-path.ts';
import { movesToCopy, preventsCopies } from './protection.ts';
import { askReadReplica } from './replica-readers.ts';
import { askOutlook } from './resilience.ts';
import { type Need, needsOf } from './rights.ts';
import { mayFailImport, mayHideEvictions } from './room.ts';
import { type PlannedRoute, routesOf } from './routes.ts';
import { dropsMsetex } from './server-bugs.ts';
import { mayDropImport } from './serving.ts';
import { SubscriptionFinder } from './shard-channels.ts';
import { StreamLengths } from './stream-lengths.ts';
import { StreamFinder } from './streams.ts';

/** Keys are measured again if the data of their source has grown by this factor, and by more than a few buffers. */
const outdatedGrowth = 1.05;
const outdatedBytes = 500_000;
/** Facts that are younger are no worse than those of another preflight, which takes its time too. */
const freshMs = 1000;

export class Inspector {
  /** Measures the load of busy masters beside the rest of the preflight. */
  readonly loads: LoadWatch;
  readonly #context: Context;
  /** Measuring can take a second, so the second preflight uses the result of the first if it still holds. */
  readonly #measured = new Map<string, { readonly dataBytes: number; readonly loads: readonly Load[] }>();
  readonly #rules = new RuleFinder();
  readonly #streamLengths = new StreamLengths();
  readonly #streams = new StreamFinder();
  readonly #lettuce = new LettuceFinder();
  readonly #subscriptions = new SubscriptionFinder();
  readonly #probe: PathProbe;
  readonly #largeSlots: LargeSlotFinder;
  #askedMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context) {
    this.#context = context;
    this.loads = new LoadWatch(context);
    this.#probe = new PathProbe(context.pool);
    this.#largeSlots = new LargeSlotFinder(context);
  }

  /** Throws a TribError if a server that answered the survey no longer does. */
  async inspect(plan: Plan, topology: Topology): Promise<Facts> {
    const ids = idsOf(stepsOf(plan.steps, 'wipe').flatMap(wipedBy));
    if (ids.length === 0) return this.#inspect(plan, topology);
    const wiped = viewsOf(topology).filter(({ id }) => ids.includes(id));
    return { ...(await this.#inspect(plan, asWiped(topology))), wiped };
  }

  /** Like `inspect`, but keeps the latest facts if they are fresh and no node has changed. */
  async confirm(facts: Facts, now: Topology): Promise<Facts> {
    const { clock, pool, pace } = this.#context;
    const ageMs = Math.abs(clock.nowMs() - this.#askedMs);
    // The predicted roles are outdated once a replica has gained or lost the link to its master.
    const hasOtherLinks = viewsOf(now).some(
      ({ id, masterLinkUp }) => masterLinkUp !== nodeById(facts.topology, id)?.view?.masterLinkUp,
    );
    if (ageMs > freshMs || hasOtherLinks || changesBetween(facts.topology, now).length > 0)
      return this.inspect(facts.plan, now);
    // Only a second reading shows whether the masters have clients.
    await pace?.throttle.lookAt(serversOf(facts.flows).map((server) => pool.at(server)));
    return { ...facts, topology: now };
  }

  async #inspect(plan: Plan, topology: Topology): Promise<Facts> {
    const { clock, pool, pace } = this.#context;
    this.#askedMs = clock.nowMs();
    using sources = poolOfSource(pool, this.#context.options);
    const external = new Map<string, Peer>();
    const connect: Connect = (end, purpose) =>
      end.id === '' ? sources.at(external.get(keyOfEnd(end)) ?? end, purpose) : pool.at(end, purpose);
    const outsiders = idsOf(outsidersOf(plan.steps, topology));
    const answers = ({ id }: End): boolean =>
      id === '' || outsiders.includes(id) || nodeById(topology, id)?.view !== undefined;
    const present = followFailovers(plan, topology);
    try {
      const offered = await chooseDialect(present, topology, pool);
      const planned = routesOf(
        present,
        topology,
        offered === undefined ? 'migrate' : 'atomic',
        this.#context.options.credentials !== undefined,
      );
      for (const { source } of planned)
        if (source?.id === '' && !external.has(keyOfEnd(source)))
          external.set(keyOfEnd(source), await serverOfPlan(sources, source.address, source.externalId));
      // A refused login to the source must name the flags of the source.
      if (plan.operation === 'import')
        for (const source of external.values()) await askSourceInfo(sources, source);
      const routes = await askRoutes(planned, answers, connect);
      for (const { id, address, info } of serversOf(routes)) {
        const client = connect({ id, address });
        client.allowance.limit = spareConnections(info);
        if (id !== '') pace?.throttle.noteStatistics(client, info);
      }
      const denialsOf = (flows: readonly Flow[]): Promise<Denial[]> =>
        askDenials(
          needsOf(present, flows, topology).filter(({ node }) => answers(node)),
          connect,
        );
      this.loads.begin(present, routes);
      const measured = await this.#measure(routes, topology, connect);
      const { flows, denials, copying } = await this.#withCopies(present, topology, measured, denialsOf);
      const dialect = copying === undefined ? offered : undefined;
      const [outlook, leftovers] = await Promise.all([
        askOutlook(present, topology, pool),
        askLeftovers({ dialect, routes: flows, topology }, this.#context),
      ]);
      const [joiningNodes, dataFiles] = await Promise.all([
        askJoiningNodes(plan, topology, this.#context),
        askDataFiles(plan, topology, this.#context),
      ]);
      const facts = {
        offersAtomic: offered !== undefined,
        outlook,
        modules: await askModuleFacts({ plan: present, topology, flows, outlook }, answers, connect),
        setups: await askSetupFacts(plan, topology, this.#context),
        joiningNodes,
        dataFiles,
        usersInUse: await askUsersInUse(plan, joiningNodes, flows, topology, this.#context),
        rewriteRisks: await askRewriteRisks(plan, topology, this.#context),
        fragileStreams: await this.#streams.find(flows, connect),
        unreadableStreams: await this.#streamLengths.find(flows, connect),
        oldLettuce: await this.#lettuce.find(present, topology, pool),
        readReplica: await askReadReplica(present, topology, pool),
        endedSubscriptions: await this.#subscriptions.find(present, topology, pool),
        plan,
        topology,
        options: this.#context.options,
        flows,
        dialect,
        leftovers,
        denials,
        copying,
      };
      return await this.#withEngines(facts, denialsOf);
    } catch (error) {
      if (!(error instanceof TribError) || error.code !== 'timeout' || error.hint !== undefined) throw error;
      const hint = 'Run the command again for a new plan.';
      throw new TribError(error.code, error.text, { unchanged: true, hint, cause: error });
    }
  }

  /** Decides whether the plan keeps copies. If so, all its slots move with MIGRATE. */
  async #withCopies(
    plan: Plan,
    topology: Topology,
    flows: readonly Flow[],
    denialsOf: (flows: readonly Flow[]) => Promise<Denial[]>,
  ): Promise<Pick<Facts, 'flows' | 'denials' | 'copying'>> {
    if (movesToCopy({ plan, topology, flows }).length === 0)
      return { flows, denials: await denialsOf(flows) };
    const migrating = flows.map((flow): Flow => (flow.way === 'atomic' ? { ...flow, way: 'migrate' } : flow));
    const denials = await denialsOf(migrating);
    if (denials.some(preventsCopies))
      return { flows, denials: flows.some(({ way }) => way === 'atomic') ? await denialsOf(flows) : denials };
    const moves = movesToCopy({ plan, topology, flows: migrating });
    return { flows: migrating, denials, copying: askCopying(plan, moves, this.#context) };
  }

  /**
   * Turns the flows that must not be atomic into flows with MIGRATE, and adds the facts that depend on that.
   */
  async #withEngines(facts: Facts, denialsOf: (flows: readonly Flow[]) => Promise<Denial[]>): Promise<Facts> {
    const { plan, dialect, flows, leftovers, fragileStreams = [] } = facts;
    const ofAtomic = facts.denials.filter(
      ({ onlyFor, why }) => onlyFor === 'atomic migration' && why !== 'no reply',
    );
    const isRisky =
      plan.options.engine === 'auto' &&
      dialect !== undefined &&
      (flows.some(mayDropImport) ||
        flows.some(({ target }) => mayHideEvictions(target, flows) || mayFailImport(target, flows)) ||
        flows.some(hasRules) ||
        leftovers?.found.some(({ slots }) => slots === undefined) === true ||
        flows.some((flow) => overwrittenLibraries(flow, dialect).length > 0) ||
        fragileStreams.length > 0 ||
        flows.some(dropsMsetex) ||
        facts.modules?.sources.some(missesAtomicMoves) === true);
    const withMigrate = async (some: readonly Flow[]): Promise<Facts> => {
      const changed = flows.map((flow): Flow => (some.includes(flow) ? { ...flow, way: 'migrate' } : flow));
      return { ...facts, flows: changed, denials: [...ofAtomic, ...(await denialsOf(changed))] };
    };
    if (ofAtomic.length > 0 || isRisky) {
      const migrating = await withMigrate(flows.filter(({ way }) => way === 'atomic'));
      return this.#withPaths({ ...migrating, dialect: undefined });
    }
    const barred = plan.options.engine === 'auto' ? movesBesideOtherDatabases(facts) : [];
    const mixed = await this.#withPaths(barred.length === 0 ? facts : await withMigrate(barred));
    // The slots of those moves are measured too, because they can still be atomic once the other databases
    // are empty.
    return { ...mixed, largeSlots: await this.#largeSlots.find({ ...mixed, flows }) };
  }

  async #withPaths(facts: Facts): Promise<Facts> {
    const known = await askBrokenPaths(facts, this.#context.pool);
    const probed = known.some(({ isNeeded }) => isNeeded) ? [] : await this.#probe.find(facts);
    return { ...facts, brokenPaths: [...known, ...probed] };
  }

  async #measure(routes: readonly Route[], topology: Topology, connect: Connect): Promise<Flow[]> {
    const steps = groupBy(routes, ({ step }) => step);
    const measureStep = async ([step, own]: [Step, Route[]]): Promise<Flow[]> => {
      const effort = effortFor(own, routes, this.#context.options.dryRun === true);
      const name = JSON.stringify([
        step,
        effort,
        own.map(({ target }) => [target.id, ...(target.settings ?? [])]),
      ]);
      const { dataBytes } = memoryOf(own[0]?.source?.info ?? new Map());
      const scope = { topology, effort, steps: steps.size, connect, clock: this.#context.clock };
      let known = this.#measured.get(name);
      if (known === undefined || dataBytes > known.dataBytes * outdatedGrowth + outdatedBytes) {
        known = { dataBytes, loads: await measure(step, own, scope) };
        this.#measured.set(name, known);
      }
      const { loads } = known;
      const mismatches = await Promise.all(
        own.map((route, index) => findMismatches({ ...route, ...(loads[index] as Load) }, scope)),
      );
      const compactions = await Promise.all(own.map((route) => this.#rules.find(route, topology, connect)));
      return own.map((route, index) => ({
        ...route,
        ...(loads[index] as Load),
        mismatches: mismatches[index] ?? [],
        compactions: compactions[index],
      }));
    };
    return (await Promise.all([...steps].map(measureStep))).flat();
  }
}

function askRoutes(
  planned: readonly PlannedRoute[],
  answers: (end: End) => boolean,
  connect: Connect,
): Promise<Route[]> {
  const servers = new Map<string, Promise<Server>>();
  const ask = (end: End): Promise<Server> =>
    servers.getOrInsertComputed(keyOfEnd(end), () => askServer(connect(end), end.id, planned));
  return Promise.all(
    planned
      .filter(({ target }) => answers(target))
      .map(async (route) => {
        const from = route.source !== undefined && answers(route.source) ? ask(route.source) : undefined;
        const [source, target] = await Promise.all([from, ask(route.target)]);
        return { ...route, source, target };
      }),
  );
}

async function askDenials(needs: readonly Need[], connect: Connect): Promise<Denial[]> {
  const denials = [...groupBy(needs, ({ node }) => keyOfEnd(node)).values()].map(async (own) => {
    const { node } = own.at(-1) as Need;
    const commands = [...new Set(own.flatMap((need) => need.commands))];
    const keys = [...new Set(own.flatMap((need) => need.keys ?? []))];
    const propagated = [...new Set(own.flatMap((need) => need.propagated ?? []))];
    return (await probeRights(connect(node, 'rights'), commands, keys, propagated)).map((denial) => {
      const purposes = own
        .filter((need) => need.commands.includes(denial.command) || need.propagated?.includes(denial.command))
        .map(({ onlyFor }) => onlyFor);
      return { ...denial, onlyFor: purposes.includes(undefined) ? undefined : purposes[0] };
    });
  });
  return (await Promise.all(denials)).flat();
}
