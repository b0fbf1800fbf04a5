/**
 * Watches a group of Sentinels: queries the servers for a few values in each round, and surveys the group after changes
 * and every few seconds.
 */
import type { ClientPool } from '../../../client/pool.ts';
import type { Topology } from '../../../cluster/topology.ts';
import { type Clock, delay } from '../../../core/clock.ts';
import { messageOf } from '../../../core/errors.ts';
import type { Address } from '../../../protocol/text/addresses.ts';
import { versionFrom } from '../../../protocol/text/server-replies.ts';
import type { GroupFinding } from '../../../sentinel/finding.ts';
import { type Group, nameOf, type Server, serversOf } from '../../../sentinel/group.ts';
import { findGroupProblems, mayPass } from '../../../sentinel/health.ts';
import { surveyGroup } from '../../../survey/sentinels.ts';
import { withWriteStates } from '../../../survey/write-states.ts';
import { checkGroup } from '../../check/run-group.ts';
import { askNode } from './ask-node.ts';
import { topologyOfGroup } from './group-topology.ts';
import { type DataSize, isPulse, type NoPulse, type Pulse } from './sample.ts';
import { nextState, type WatchState } from './state.ts';

/** Reply timeout of a node. */
const answerMs = 2000;
/** Longest wait for replies in one round, so that a slow node does not delay the state. */
const longestRoundMs = 400;
const sizeEveryMs = 4000;
const surveyEveryMs = { atRest: 5000, changing: 1000 } as const;
const changingForMs = 15_000;

export class GroupWatcher {
  readonly #pool: ClientPool;
  readonly #clock: Clock;
  readonly #seeds: readonly Address[];
  readonly #checksFirst: boolean;
  readonly #pulses = new Map<string, Pulse | NoPulse>();
  readonly #sizes = new Map<string, DataSize>();
  readonly #running = new Map<string, Promise<void>>();
  #group: Group | undefined;
  #topology: Topology | undefined;
  #findings: readonly GroupFinding[] = [];
  #doubtful: readonly GroupFinding[] = [];
  #surveyedMs = 0;
  #changedMs = Number.NEGATIVE_INFINITY;
  #sizedMs = Number.NEGATIVE_INFINITY;

  constructor(pool: ClientPool, clock: Clock, seeds: readonly Address[], checksFirst = false) {
    this.#checksFirst = checksFirst;
    this.#pool = pool;
    this.#clock = clock;
    this.#seeds = seeds;
  }

  async survey(): Promise<void> {
    this.#surveyedMs = this.#clock.monotonicMs();
    if (this.#checksFirst && this.#group === undefined) return this.#check();
    // The Sentinels of the command line may be gone.
    const known = (this.#group?.sentinels ?? []).filter(({ view }) => view !== undefined);
    const seeds = [...this.#seeds, ...known.map(({ address }) => address)];
    const group = await withWriteStates(this.#pool, await surveyGroup(this.#pool, seeds, answerMs));
    const findings = findGroupProblems(group);
    const before = this.#doubtful;
    this.#doubtful = findings.filter(mayPass);
    // Findings that a failover causes briefly count only if the next survey confirms them.
    this.#findings = findings.filter(
      (finding) => !mayPass(finding) || before.some(({ kind }) => kind === finding.kind),
    );
    this.#group = group;
    this.#topology = topologyOfGroup(group);
  }

  async #check(): Promise<void> {
    for await (const event of checkGroup({ pool: this.#pool, clock: this.#clock }, this.#seeds)) {
      if (event.type !== 'group-checked') continue;
      this.#findings = event.findings;
      this.#group = event.group;
      this.#topology = topologyOfGroup(event.group);
    }
  }

  async round(): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    const withSize = nowMs - this.#sizedMs >= sizeEveryMs;
    if (withSize) this.#sizedMs = nowMs;
    const servers = (this.#group?.masters ?? []).flatMap(serversOf);
    const asked = servers.map((server) =>
      this.#once(nameOf(server), () => this.#askServer(server, withSize)),
    );
    await this.#within(Promise.all(asked));
    const isChanging = nowMs - this.#changedMs < changingForMs || this.#doubtful.length > 0;
    if (nowMs - this.#surveyedMs >= (isChanging ? surveyEveryMs.changing : surveyEveryMs.atRest))
      await this.#within(this.#once('survey', () => this.#surveyAgain()));
  }

  next(state: WatchState | undefined): WatchState {
    const [group, topology] = [this.#group, this.#topology];
    if (group === undefined || topology === undefined) throw new TypeError('the group was not surveyed');
    return nextState(state, {
      atMs: this.#clock.monotonicMs(),
      unixMs: this.#clock.nowMs(),
      topology,
      group,
      findings: this.#findings,
      pulses: new Map(this.#pulses),
      sizes: new Map(this.#sizes),
      openSlots: [],
      jobs: [],
      migrations: [],
      hotSlots: undefined,
    });
  }

  #once(name: string, ask: () => Promise<void>): Promise<void> {
    const running = this.#running.get(name);
    if (running !== undefined) return running;
    const asking = ask().finally(() => this.#running.delete(name));
    this.#running.set(name, asking);
    return asking;
  }

  async #within(answers: Promise<unknown>): Promise<void> {
    await Promise.race([answers, delay(this.#clock, longestRoundMs)]);
  }

  async #askServer(server: Server, withSize: boolean): Promise<void> {
    const id = nameOf(server);
    const version = server.view === undefined ? undefined : versionFrom(server.view);
    const client = this.#pool.at(server);
    const { pulse, size } = await askNode(client, this.#clock, answerMs, { version, withSize });
    const before = this.#pulses.get(id);
    const isSame = isPulse(before) ? isPulse(pulse) && pulse.role === before.role : !isPulse(pulse);
    if (before !== undefined && !isSame) this.#changedMs = this.#clock.monotonicMs();
    this.#pulses.set(id, pulse);
    if (size !== undefined) this.#sizes.set(id, size);
  }

  async #surveyAgain(): Promise<void> {
    try {
      await this.survey();
    } catch (error) {
      this.#findings = [{ kind: 'no-majority', severity: 'error', message: messageOf(error), nodes: [] }];
    }
  }
}
