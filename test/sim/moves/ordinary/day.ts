/** A cluster with its application, and an operator who moves a few slots. */

import { join } from 'node:path';
import { SlotSet } from '../../../../src/protocol/slots/slot-set.ts';
import { slotTags } from '../../../helpers/data/slot-tags.ts';
import { Application } from '../../servers/application.ts';
import type { Cluster } from '../../servers/cluster.ts';
import type { Server } from '../../servers/server.ts';
import { startTrib } from '../../world/trib.ts';
import type { Child, Exit, World } from '../../world/world.ts';
import { eventsOf, type Fact, faultOf } from './judge.ts';

export const slots = [0, 1, 2, 3, 4, 5];
export const range = `--range=0-${slots.length - 1}`;
/** One in each of the first three shards. */
const stayingSlots = [100, 5461, 16_383];

export class Day {
  readonly world: World;
  readonly cluster: Cluster;
  readonly application: Application;
  readonly isBusy: boolean;
  readonly facts = new Set<Fact>();
  readonly faults: string[] = [];
  /** A promoted replica of a source can serve open slots without their moved keys. trib can only warn of that. */
  readonly revivedSlots = new SlotSet();
  /** Keys in the moving slots that only events remove. */
  readonly spareKeys = slots.flatMap((slot) =>
    ['a', 'b'].map((name) => `spare:${name}:{${slotTags()[slot]}}`),
  );
  /** The nodes in the shards of the move. */
  ends: readonly Server[] = [];
  /** What a colleague may run to finish or undo the move. */
  readonly repairs = [() => ['fix'], () => ['fix', '--roll-back']];
  /** How far the clock of the operator's machine is ahead. */
  clockStepMs = 0;
  #move: Child | undefined;
  #deletionsBefore = 0;

  constructor(world: World, cluster: Cluster, isBusy: boolean) {
    this.world = world;
    this.cluster = cluster;
    this.isBusy = isBusy;
    this.application = new Application(world, cluster, [...slots, ...stayingSlots]);
    this.application.busySlots = slots;
  }

  /** The move or its `resume`, while it runs. */
  get running(): Child | undefined {
    return this.#move?.owner.isDead === false ? this.#move : undefined;
  }

  /** Of the move or its latest `resume`. */
  get exited(): Promise<Exit> {
    return (this.#move as Child).exited;
  }

  /** The master of the shard in which the node with this index began. A source that fails over at a hand-over can join its target. */
  master(index: number): Server {
    const slot = stayingSlots[index];
    const [owner] = slot === undefined ? [] : this.cluster.ownersOf(slot);
    return owner ?? this.cluster.masterOf(this.cluster.all[index] as Server);
  }

  /** Mostly one in the shards of the move, above all that of its target. */
  pick(nodes: readonly Server[]): Server {
    const ends = nodes.filter((node) => this.ends.includes(node));
    const ofTarget = nodes.filter((node) => this.cluster.masterOf(node) === this.master(1));
    return this.world.pick([...nodes, ...ends, ...ofTarget, ...ofTarget]);
  }

  /** What has happened so far excuses nothing in this run. */
  begin(...args: string[]): void {
    this.facts.clear();
    this.#deletionsBefore = this.application.deletionCount;
    this.#move = this.#start(args, this.facts);
  }

  resumeFrom(command: 'resume' | 'fix'): void {
    if (command === 'resume') this.facts.add('resumed');
    this.facts.delete('changed during a stall');
    this.#move = this.#start([command], this.facts);
  }

  /** On another machine, which has no journal. */
  runAsColleague(...args: string[]): Promise<Exit> {
    return this.#start(args, new Set(), { XDG_STATE_HOME: join(this.world.dir, 'colleague') }).exited;
  }

  #start([command = '', ...args]: readonly string[], facts: Set<Fact>, env?: Record<string, string>): Child {
    const child = startTrib(this.world, [command, this.master(2).address, ...args, '--yes', '--events'], {
      env,
    });
    if (env === undefined) child.owner.clockStepMs = this.clockStepMs;
    const exited = child.exited.then((exit) => {
      if (this.application.deletionCount > this.#deletionsBefore)
        facts.add('keys removed').add('several keys in one DEL');
      for (const event of eventsOf(exit))
        if (event.type === 'note') this.revivedSlots.addAll(SlotSet.fromRanges(event.revivedSlots ?? []));
      const fault = faultOf(exit, facts);
      if (fault !== undefined) this.faults.push(`trib ${command}: ${fault}`);
      // A signal can come after the end of its work.
      return eventsOf(exit).some((event) => event.type === 'finished' && event.ok)
        ? { ...exit, code: 0 }
        : exit;
    });
    return { ...child, exited };
  }
}
