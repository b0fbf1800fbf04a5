/** A run of `trib sync`, and what it sends to the servers. */
import type { SimSocket } from '../../sim/world/socket.ts';
import { startTrib } from '../../sim/world/trib.ts';
import type { Child, World } from '../../sim/world/world.ts';
import type { Write } from './application.ts';
import type { Side } from './side.ts';

export type Flag = '--replace-target' | '--allow-data-loss' | '--start-over';

export interface Request {
  readonly mode: 'follow' | '--once' | '--cutover' | '--release';
  readonly source: Side;
  readonly target: Side;
  /** The keys that begin with this; all for "". */
  readonly prefix: string;
  readonly flags: readonly Flag[];
}

interface Access {
  readonly kind: 'reads source' | 'reads target' | 'writes';
  readonly key: string;
  readonly atMs: number;
}

export class Run {
  /** Undefined while it runs, null if a signal ended it. */
  code: number | null | undefined;
  readonly child: Child;
  readonly #world: World;
  readonly #accesses: Access[] = [];
  /** The end of what has arrived: a command can come in parts. */
  readonly #rests = new Map<SimSocket, string>();
  #onPacket = (): void => {};

  constructor(world: World, { mode, source, target, prefix, flags }: Request) {
    const list = ({ nodes }: Side): string => nodes.map(({ host, port }) => `${host}:${port}`).join();
    this.#world = world;
    this.child = startTrib(world, [
      ...['sync', list(target), '--from', list(source), '--yes', ...flags],
      ...(mode === 'follow' ? [] : [mode]),
      ...(prefix === '' ? [] : ['--match', `${prefix}*`]),
    ]);
    const { onPacket } = world.network;
    world.network.onPacket = (to, packet) => {
      onPacket?.(to, packet);
      if (to.peer?.owner === this.child.owner) this.#note(to, packet, source);
    };
    void this.child.exited.then(({ code }) => {
      this.code = code;
      world.network.onPacket = onPacket;
    });
  }

  get output(): string {
    return this.child.owner.stdout + this.child.owner.stderr;
  }

  /** It was not refused at its start. */
  get hasBegun(): boolean {
    return this.output.includes('>>> Sync');
  }

  get isFollowing(): boolean {
    return /^Following/m.test(this.output);
  }

  /** Waits for a drawn number of its packets. Unlike a drawn time, that seldom ends while trib is idle. */
  async untilBusy(mostPackets: number): Promise<void> {
    let left = this.#world.random.below(mostPackets);
    const arrived = new Promise<void>((resolve) => {
      this.#onPacket = () => void (left-- === 0 && resolve());
    });
    await Promise.race([arrived, this.child.exited]);
  }

  /** True if the write fell between trib's last look at its key and the copy that followed. */
  racedWith({ key, sentMs, acknowledgedMs }: Write): boolean {
    const accesses = this.#accesses.filter((access) => access.key === key);
    const copy = accesses.findIndex(({ kind, atMs }) => kind === 'writes' && atMs >= sentMs);
    if (copy === -1) return false;
    const [before, last] = [accesses[copy - 2], accesses[copy - 1]];
    // A comparison reads both sides, in either order.
    const look = before?.kind === 'reads target' ? before : last;
    return look === undefined || look.atMs <= acknowledgedMs;
  }

  #note(to: SimSocket, packet: Buffer, source: Side): void {
    const text = (this.#rests.get(to) ?? '') + packet.latin1Slice();
    const reads = source.nodes.some(({ port }) => port === to.localPort) ? 'reads source' : 'reads target';
    let end = 0;
    for (const match of text.matchAll(/\n(DUMP|RESTORE|DEL|UNLINK)\r\n\$\d+\r\n(\S+)\r/g)) {
      const [all, command, key = ''] = match;
      this.#accesses.push({
        kind: command === 'DUMP' ? reads : 'writes',
        key,
        atMs: this.#world.scheduler.timeMs,
      });
      end = match.index + all.length;
    }
    this.#rests.set(to, text.slice(end).slice(-50));
    this.#onPacket();
  }
}
