/**
 * Connections between simulated Sentinels and servers, which behave like TCP: messages arrive in order or not at all,
 * those sent during a partition arrive after it, and a connection may break with all that is under way. Commands may
 * also run twice.
 */

import type { Reply } from '../../../src/client/command.ts';
import type { Address } from '../../../src/node/sentinel/machine/address.ts';
import type { Connection, ConnectionHandle, Request } from '../../../src/node/sentinel/machine/link.ts';
import type { NetworkConditions } from '../machines.ts';
import type { Session, SimHost } from './sim-host.ts';
import type { SimSentinel } from './sim-sentinel.ts';
import type { Simulation } from './simulation.ts';

/** A loss breaks the connection, and a repetition runs the command twice. */
export const roughNetwork: NetworkConditions = { loss: 0.01, repetition: 0.1, minDelayMs: 1, maxDelayMs: 60 };
export const awfulNetwork: NetworkConditions = {
  loss: 0.05,
  repetition: 0.3,
  minDelayMs: 1,
  maxDelayMs: 700,
};

/** Time until a message or a connection attempt is repeated during a partition. */
const RETRANSMISSION_MS = 500;

type Direction = 'near' | 'far';

export class Wire implements ConnectionHandle {
  readonly near: SimSentinel;
  readonly far: SimHost | undefined;
  readonly #connection: Connection;
  readonly #simulation: Simulation;
  readonly #session: Session = { publish: undefined };
  readonly #unsent: Request[] = [];
  isOpen = true;
  #isEstablished = false;
  #isDead = false;
  #isReset = false;
  /** Messages under way, with their time of arrival. */
  readonly #queues: Record<Direction, { readonly atMs: number; readonly run: () => void }[]> = {
    near: [],
    far: [],
  };

  constructor(simulation: Simulation, near: SimSentinel, address: Address, connection: Connection) {
    this.#simulation = simulation;
    this.near = near;
    this.far = simulation.hostAt(address.ip, address.port);
    this.#connection = connection;
    simulation.clock.after(simulation.delayMs(), () => this.#establish());
  }

  get localIp(): string {
    return this.#isEstablished ? this.near.ip : '';
  }

  send(request: Request): void {
    this.#simulation.witness.checkRequest(this.near, request);
    if (!this.isOpen) return;
    if (this.#isEstablished) this.#transmit(request);
    else this.#unsent.push(request);
  }

  close(): void {
    this.isOpen = false;
    this.#session.publish = undefined;
    this.#simulation.wires.delete(this);
  }

  /** The server has crashed or refuses the connection. */
  end(): void {
    if (!this.isOpen) return;
    // This end learns of it when its next message arrives there.
    this.#isReset = this.#isCut('near');
    if (this.#isReset) return;
    this.close();
    this.#simulation.clock.after(this.#simulation.delayMs(), () =>
      this.near.whenAwake(() => this.near.machine.disconnected(this.#connection)),
    );
  }

  #establish(): void {
    if (!this.isOpen) return;
    if (this.#isCut('far') || this.#isCut('near')) {
      this.#simulation.clock.after(RETRANSMISSION_MS, () => this.#establish());
      return;
    }
    if (this.far === undefined || !this.far.isRunning) {
      this.end();
      return;
    }
    this.#isEstablished = true;
    for (const request of this.#unsent.splice(0)) this.#transmit(request);
  }

  #isCut(to: Direction): boolean {
    if (this.far === undefined) return false;
    const { isCut } = this.#simulation;
    return to === 'far' ? isCut(this.near, this.far) : isCut(this.far, this.near);
  }

  #transmit(request: Request): void {
    const copies = this.#simulation.chance(this.#simulation.network.repetition) ? 2 : 1;
    for (let copy = 1; copy <= copies; copy++) {
      this.#deliver('far', () => {
        const { far } = this;
        if (far === undefined) return;
        if (request.args[0] === 'SUBSCRIBE') this.#subscribe();
        const reply = far.execute(this.#session, request.args);
        if (copy === 1) this.#reply(request, reply);
      });
    }
  }

  #reply(request: Request, reply: Reply): void {
    const { machine } = this.near;
    this.#deliver('near', () => {
      if (request.args[0] === 'SUBSCRIBE') machine.published(this.#connection);
      else machine.replied(request, reply);
    });
  }

  #subscribe(): void {
    this.#session.publish = (text) =>
      this.#deliver('near', () => this.near.machine.published(this.#connection, text));
  }

  #deliver(to: Direction, run: () => void): void {
    const { clock, network } = this.#simulation;
    if (this.#isDead) return;
    if (this.#simulation.chance(network.loss)) {
      this.#break();
      return;
    }
    const queue = this.#queues[to];
    const delayMs = Math.max((queue.at(-1)?.atMs ?? 0) - clock.nowMs(), this.#simulation.delayMs());
    queue.push({ atMs: clock.nowMs() + delayMs, run });
    clock.after(delayMs, () => this.#arrive(to));
  }

  #arrive(to: Direction): void {
    const { clock } = this.#simulation;
    const queue = this.#queues[to];
    while (this.isOpen && queue[0] !== undefined && queue[0].atMs <= clock.nowMs()) {
      if (this.#isCut(to)) {
        clock.after(RETRANSMISSION_MS, () => this.#arrive(to));
        return;
      }
      if (this.#isReset) {
        this.end();
        return;
      }
      const { run } = queue.shift() as { run: () => void };
      const receiver = to === 'near' ? this.near : this.far;
      receiver?.whenAwake(() => {
        if (this.isOpen) run();
      });
    }
  }

  /** Half of the time without notice: only missing replies show it. */
  #break(): void {
    if (this.#simulation.chance(0.5)) this.end();
    else this.#isDead = true;
  }

  /** Delivers a message to this end, if it subscribed. */
  publish(text: string): void {
    this.#session.publish?.(text);
  }
}
