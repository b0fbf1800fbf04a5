/**
 * Builds the request of a reshard from its flags, and asks for what is missing. It asks only once, and uses
 * the answers both to compare the request with an earlier plan and to make a new one.
 */

import { Asker } from '../../cli/questions/ask.ts';
import { NothingToDo } from '../../cli/runner.ts';
import type { RepeatableLine } from '../../cli/runs/repetition.ts';
import type { Session } from '../../cli/session.ts';
import { ifExpected } from '../../client/command.ts';
import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { TribError } from '../../core/errors.ts';
import { refuseMoves } from '../../plan/obstacles.ts';
import type { ReshardPlan } from '../../plan/plan.ts';
import { formerHoldersOf } from '../../plan/relocate.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import { formerHolder, masterNamed, nodeNamed } from '../../survey/named-node.ts';
import { askForMove, askForTarget, masterLines } from './line-questions.ts';
import type { ReshardRequest } from './plan.ts';
import { chooseMove, chooseTarget, type GivenMove } from './questions.ts';
import { type MasterIdOf, type SlotsRequest, withIds } from './run.ts';
import { isSameRequest } from './same-request.ts';

type Typed = GivenMove & { readonly ranges: SlotRange[] | undefined };

export class AskedRequest {
  readonly #typed: Typed;
  readonly #options: SlotsRequest['options'];
  readonly #session: Session;
  readonly #asker: Asker;
  readonly #isRedisCliLine: boolean;
  #answers: Promise<SlotsRequest> | undefined;

  constructor(typed: Typed, options: SlotsRequest['options'], session: Session) {
    this.#typed = typed;
    this.#options = options;
    this.#session = session;
    this.#asker = new Asker(session);
    this.#isRedisCliLine = session.dialect !== undefined;
  }

  /** The request, as it is compared with the plans of earlier runs. */
  readonly forRepetition = (topology: Topology): RepeatableLine => ({
    moveOptions: this.#options,
    isCumulative: this.#typed.ranges === undefined,
    isSame: async (plan, pool) => {
      if (plan.operation !== 'reshard') return false;
      this.#answers ??= this.#ask(
        topology,
        async (word) => (await masterNamed({ pool }, topology, word)).id,
        plan,
      );
      const asked = await this.#answers;
      const isSameWith = async (holders: ReadonlyMap<string, string>): Promise<boolean> => {
        // Any role and former addresses are accepted, because a master may have failed over or moved since.
        const named = await withIds(asked, async (word) => {
          const former = await formerHolder({ pool }, topology, word.trim(), holders);
          return (former ?? (await nodeNamed({ pool }, topology, word))).id;
        });
        return isSameRequest(named, plan, topology);
      };
      const holders = formerHoldersOf(plan, topology);
      // An unknown node only means that this plan does not match, because another plan may know the address.
      // If none does, the planner refuses it.
      const isUnknown = (error: unknown) => error instanceof TribError && error.reason === 'unknown-node';
      const fits = (former: typeof holders) => isSameWith(former).catch(ifExpected(isUnknown, false));
      return (holders.size > 0 && (await fits(holders))) || fits(new Map());
    },
  });

  /** The request for the planner, with the IDs of masters. */
  readonly forPlan = async (topology: Topology, idOf: MasterIdOf): Promise<SlotsRequest> => {
    const request = await withIds(await (this.#answers ?? this.#ask(topology, idOf)), idOf);
    return 'ranges' in request || !this.#isRedisCliLine ? request : withoutIdleSources(request, topology);
  };

  async #ask(topology: Topology, idOf: MasterIdOf, unfinished?: ReshardPlan): Promise<SlotsRequest> {
    const [asker, options, { ranges, ...given }] = [this.#asker, this.#options, this.#typed];
    const lacksNode = given.targetId === undefined || (ranges ?? given.sourceIds) === undefined;
    // List the masters, unless prompts offer them, or a pipe already has them in the output of the check.
    if (lacksNode && this.#session.isTerminal && !asker.hasPrompts)
      this.#session.print(...masterLines(topology));
    if (ranges !== undefined) {
      const targetId =
        given.targetId ?? (await (asker.hasPrompts ? chooseTarget(topology) : askForTarget(asker, idOf)));
      return { ranges, targetId, options };
    }
    const move = await (asker.hasPrompts
      ? chooseMove(topology, given, idOf, unfinished)
      : askForMove(given, asker, idOf));
    return { ...move, options, roundsLikeRedisCli: this.#isRedisCliLine };
  }
}

/** redis-cli skips the target among the sources, and succeeds if the others have no slots. */
function withoutIdleSources(request: ReshardRequest, topology: Topology): ReshardRequest {
  const { sourceIds, targetId } = request;
  const ids = sourceIds === 'all' ? topology.nodes.map(({ id }) => id) : sourceIds;
  const others = ids.filter((id) => id !== targetId);
  if (others.length === 0) return request;
  if (others.some((id) => nodeById(topology, id)?.slotCount !== 0))
    return sourceIds === 'all' ? request : { ...request, sourceIds: others };
  refuseMoves(topology, [], 'resharding');
  throw new NothingToDo('reshard', 'The source nodes have no slots.');
}
