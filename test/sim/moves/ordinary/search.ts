/** Up to three ordinary events happen before, during and after a move, and another command follows. No key may change, and there is no alarm. */
import { keySlot } from '../../../../src/protocol/slots/key-slot.ts';
import { Cluster } from '../../servers/cluster.ts';
import { families } from '../../servers/families.ts';
import type { Scenario } from '../../world/seeds.ts';
import { Day, range, slots } from './day.ts';
import { delays, type Events, type EventsOfTrib, ofKeys, ofMasters, others, stops } from './events.ts';

const ofCluster = [ofMasters, ofMasters, ofKeys, others];

export const ordinary: Scenario = {
  name: 'ordinary',
  async run(world) {
    const version = world.pick([...families, 'valkey-9.1'] as const);
    const engine = world.pick([
      ...['--engine=migrate', '--engine=migrate', '--durable'],
      ...(version === 'valkey-9.1' ? ['--engine=atomic', '--engine=atomic', '--engine=auto'] : []),
    ]);
    const command = world.pick(['reshard', 'reshard', 'reshard', 'reshard', 'drain', 'del-node']);
    const [isBusy, hasAof] = [world.pick([true, false]), world.pick([true, false, false])];
    const count = command === 'reshard' ? 6 : 8;
    await using cluster = await Cluster.start(world, {
      count,
      version,
      hasAof,
      nodeTimeoutMs: 15_000,
      databases: 1,
    });
    const story = new Story(new Day(world, cluster, isBusy), command, engine);
    const [fault] = await story.run();
    const setting = [version, command, engine, isBusy ? 'busy' : 'idle', hasAof ? 'AOF' : 'RDB'];
    if (fault !== undefined) throw new Error(`${setting.join(' ')}; ${story.told.join('; ')}\n${fault}`);
    return Object.fromEntries(
      [...setting, ...story.told.map((one) => one.replace(/^\w+: /, ''))].map((name) => [name, 1]),
    );
  },
};

class Story {
  readonly told: string[] = [];
  readonly #day: Day;
  readonly #command: string;
  readonly #engine: string;
  /** A master that is drained has only the moving slots, which keeps a seed cheap. */
  readonly #sourceIndex: number;

  constructor(day: Day, command: string, engine: string) {
    this.#day = day;
    this.#command = command;
    this.#engine = engine;
    this.#sourceIndex = command === 'reshard' ? 0 : 3;
  }

  /** Returns what trib has done wrong. */
  async run(): Promise<string[]> {
    const { world, faults } = this.#day;
    const parts = [
      () => this.#prepare(),
      ...(world.random.below(4) === 0 ? this.#likeLoss() : this.#anyEvents()),
      () => this.#finish(),
      () => this.#later(),
      () => this.#readNodes(),
    ];
    for (const part of parts) if (faults.length === 0) await part();
    return faults;
  }

  #anyEvents(): (() => unknown)[] {
    const { world } = this.#day;
    const times = Array.from({ length: world.pick([1, 2, 3, 3]) }, () =>
      world.pick(['before', 'during', 'during', 'during', 'after', 'after']),
    );
    const each = (time: string, event: () => Promise<void>) =>
      times.filter((one) => one === time).map(() => event);
    return [
      ...each('before', () => this.#happen('before')),
      () => this.#move(),
      ...each('during', () => this.#disturb()),
      () => this.#day.exited,
      ...each('after', () => this.#happen('after')),
    ];
  }

  /** This order looks most like a loss, and would be rare by chance. */
  #likeLoss(): (() => unknown)[] {
    return [
      () => this.#move(),
      () => this.#disturb([stops]),
      () => this.#day.exited,
      () => this.#happen('after', [ofKeys]),
      () => this.#happen('after', [ofMasters]),
    ];
  }

  async #prepare(): Promise<void> {
    const day = this.#day;
    const { world, cluster, application } = day;
    await cluster.form();
    const source = day.master(this.#sourceIndex);
    if (this.#command !== 'reshard') await day.runAsColleague('reshard', range, '--to', source.address);
    const masters = this.#command === 'reshard' ? [source, day.master(1)] : cluster.masters;
    day.ends = cluster.all.filter((node) => masters.includes(cluster.masterOf(node)));
    await application.fill();
    await source.send(day.spareKeys.map((key) => ['SET', key, key]));
    await cluster.save();
    if (!day.isBusy) return;
    application.start();
    // Most of a move takes no simulated time.
    world.network.watch((to) => {
      if (to.peer?.owner === day.running?.owner && world.random.below(8) === 0) application.writeOnce();
    });
  }

  #move(): void {
    const day = this.#day;
    const { id } = day.master(this.#sourceIndex);
    const args = { reshard: [range, '--to', day.master(1).address], 'del-node': [id, '--drain'] }[
      this.#command
    ] ?? [id];
    const pace = /atomic|auto/.test(this.#engine) ? [] : day.world.pick([[], ['--pipeline=4', '--rate=30']]);
    if (this.#command === 'reshard')
      day.repairs.push(() => ['reshard', range, '--to', day.master(1).address]);
    day.begin(this.#command, ...args, this.#engine, ...pace);
  }

  /** At one of the next requests of a step. */
  async #disturb(kinds: EventsOfTrib[] = [...ofCluster, delays, delays, stops]): Promise<void> {
    const { world, running } = this.#day;
    if (running === undefined) return this.#happen('after');
    let left = 1 + world.random.below(world.pick([20, 40, 80]));
    const begin = world.pick([/"step-started"/, /"(?:keys-moved|progress)"/, /"slot-moved"/]);
    let unwatch = (): void => {};
    const due = new Promise<void>((resolve) => {
      unwatch = world.network.watch((to) => {
        if (to.peer?.owner === running.owner && begin.test(running.owner.stdout) && --left === 0) resolve();
      });
    });
    await Promise.race([due, running.exited]).finally(unwatch);
    if (running.owner.isDead) return this.#happen('after');
    await this.#draw('during', world.pick(kinds))(this.#day, running);
    await this.#day.cluster.untilQuiet();
  }

  async #happen(time: string, kinds: Events[] = ofCluster): Promise<void> {
    await this.#draw(time, this.#day.world.pick(kinds))(this.#day);
    await this.#day.cluster.untilQuiet();
  }

  #draw<Event>(time: string, events: Record<string, Event>): Event {
    const [name, event] = this.#day.world.pick(Object.entries(events));
    this.#day.world.log(`EVENT: ${name}`);
    this.told.push(`${time}: ${name}`);
    return event;
  }

  /** Failovers of Redis close open slots, which hides the keys that have moved. */
  get #isHalfMoved(): boolean {
    const { cluster, application } = this.#day;
    const hidesKeys = cluster.masters.some((node) =>
      [...application.keysOn([node])].some((key) => !cluster.ownersOf(keySlot(key)).includes(node)),
    );
    return hidesKeys || cluster.whyNotWhole !== undefined;
  }

  /** An operator may leave a move unfinished if no slot is half moved. */
  async #finish(): Promise<void> {
    const day = this.#day;
    const { world, cluster } = day;
    const { code } = await day.exited;
    if (code !== 0) {
      if (code !== 1 && !this.#isHalfMoved && world.random.below(3) > 0) return;
      const command = world.pick(['resume', 'resume', 'fix'] as const);
      day.resumeFrom(command);
      const exit = await day.exited;
      // After a doubt, a drain stops once before its last slot, so that the operator can copy the files of the source.
      if (exit.stdout.includes('would overwrite the files')) day.resumeFrom('resume');
      await day.exited;
      if (this.#isHalfMoved)
        day.faults.push(`trib ${command}: slots stay half moved, exit code ${exit.code}`);
      if (exit.code === 1 || command === 'fix') return;
    }
    const isMoved = (slot: number): boolean =>
      (this.#command === 'reshard' ? [1] : [0, 1, 2]).some(
        (index) => cluster.ownersOf(slot)[0] === day.master(index),
      );
    if (!slots.every(isMoved)) day.faults.push('false success: slots have not moved');
  }

  /** It has nothing to do with the keys that the move has sent. */
  async #later(): Promise<void> {
    const day = this.#day;
    await day.cluster.untilWell();
    const to = ['--to', day.master(2).address];
    const commands = {
      'an idle rebalance': ['rebalance', '--threshold=10'],
      'a plan to drain': ['drain', day.master(0).id, '--dry-run'],
      'a small rebalance': ['rebalance', '--threshold=0.01'],
      'a move of other slots': ['reshard', '--range=100,5461', ...to],
      'a move of the same slots': ['reshard', `${range},100`, ...to],
    };
    const args = this.#draw('later', commands);
    // A master with a few slots would get thousands.
    const isHuge = args[0] === 'rebalance' && day.cluster.owners.length > 3;
    day.begin(...args, ...(isHuge ? ['--dry-run'] : []));
    await day.exited;
  }

  async #readNodes(): Promise<void> {
    const { cluster, application, faults, spareKeys } = this.#day;
    await application.stop();
    const illness = await cluster.untilWell();
    if (illness !== undefined) return void faults.push(`not recovered: ${illness}`);
    const isMissing = (key: string) =>
      cluster.ownersOf(keySlot(key))[0]?.parts.databases[0]?.peek(key) === undefined;
    faults.push(
      ...application.failures,
      ...(await application.findHarm())
        .filter(({ kind, slot }) => kind !== 'back' || !this.#day.revivedSlots.has(slot))
        .map(({ text }) => `harm: ${text}`),
      ...spareKeys.filter(isMissing).map((key) => `harm: ${key} is missing`),
    );
  }
}
