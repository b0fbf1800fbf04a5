/**
 * Simulates a cluster: bus machines on a virtual clock, and a network that delays, loses and duplicates messages
 * and can be partitioned. All randomness comes from one seed, so runs are reproducible. Messages pass through the
 * real codec.
 */

import type { BusLink, LinkHandle } from '../../../src/node/cluster/bus/link.ts';
import { decodeLight, decodeMessage, isLight } from '../../../src/protocol/bus/decode.ts';
import type { BusMessage, PublishBody } from '../../../src/protocol/bus/message.ts';
import { MachineSimulation, type NetworkConditions } from '../machines.ts';
import { type Settings, SimNode } from './sim-node.ts';
import { Witness } from './witness.ts';

export const roughNetwork: NetworkConditions = { loss: 0.15, repetition: 0.1, minDelayMs: 1, maxDelayMs: 60 };

/** A PUBLISH may have a light header, which is not decoded. */
type SentMessage = BusMessage | PublishBody;

/** One side of a connection. */
interface End {
  readonly node: SimNode;
  /** Undefined until the other side has accepted the connection. */
  peer: End | undefined;
  link: BusLink | undefined;
  /** Arrival time of the last message in this direction, which keeps the messages in order. */
  lastMs: number;
  open: boolean;
}

export class Simulation extends MachineSimulation<SimNode> {
  readonly nodes: SimNode[] = [];
  readonly #ends = new Set<End>();
  readonly witness = new Witness();

  constructor(seed: number, nodeCount: number, settings: Partial<Settings> = {}) {
    super(seed);
    for (let index = 0; index < nodeCount; index++)
      this.nodes.push(new SimNode(this, `10.0.0.${index + 1}`, settings));
  }

  node(index: number): SimNode {
    const node = this.nodes[index];
    if (node === undefined) throw new RangeError(`no node ${index}`);
    return node;
  }

  nodeAt(ip: string): SimNode | undefined {
    return this.nodes.find((node) => node.ip === ip);
  }

  get running(): SimNode[] {
    return this.nodes.filter((node) => node.isRunning);
  }

  /** Partitions the network between these nodes and all others. */
  cutOff(...indexes: number[]): void {
    this.partition(indexes.map((index) => this.node(index)));
  }

  connect(source: SimNode, ip: string, port: number, link: BusLink): LinkHandle {
    const target = this.nodes.find((node) => node.ip === ip && port === node.settings.busPort);
    const near = this.#end(source, link);
    const unsent: SentMessage[] = [];
    this.clock.after(this.delayMs(), () => {
      // A partition drops the attempt; a host without a listener refuses it.
      if (!near.open || (target !== undefined && this.isCut(source, target))) return;
      if (target === undefined || !target.isRunning) {
        near.open = false;
        this.#ends.delete(near);
        source.whenAwake(() => source.machine.disconnected(link, false));
        return;
      }
      const far = this.#end(target, undefined);
      [near.peer, far.peer] = [far, near];
      far.link = target.machine.accepted(this.#handle(far, source, []));
      for (const message of unsent.splice(0)) this.#send(near, far, message);
      source.whenAwake(() => {
        if (near.open) source.machine.connected(link);
      });
    });
    return { ...this.#handle(near, target, unsent), remoteIp: ip };
  }

  #end(node: SimNode, link: BusLink | undefined): End {
    const end: End = { node, peer: undefined, link, lastMs: 0, open: true };
    this.#ends.add(end);
    return end;
  }

  #handle(near: End, receiver: SimNode | undefined, unsent: SentMessage[]): LinkHandle {
    return {
      remoteIp: receiver?.ip ?? '',
      localIp: near.node.ip,
      pendingBytes: 0,
      send: (packet) => {
        if (!near.open) return;
        const copy = Buffer.from(packet);
        const message = isLight(copy) ? decodeLight(copy) : decodeMessage(copy);
        if (message === undefined) throw new Error('a message of a module');
        if (receiver !== undefined && 'header' in message)
          this.witness.checkSent(near.node, receiver, message);
        if (near.peer === undefined) unsent.push(message);
        else this.#send(near, near.peer, message);
      },
      close: () => this.#close(near),
    };
  }

  #send(from: End, to: End, message: SentMessage): void {
    if (this.chance(this.network.loss)) return;
    const copies = this.chance(this.network.repetition) ? 2 : 1;
    for (let copy = 0; copy < copies; copy++) {
      to.lastMs = Math.max(to.lastMs, this.clock.nowMs() + this.delayMs());
      this.clock.after(to.lastMs - this.clock.nowMs(), () => {
        if (!to.open || this.isCut(from.node, to.node)) return;
        to.node.whenAwake(() => {
          if (!to.open || to.link === undefined) return;
          if (!('header' in message)) {
            to.node.machine.receivedLight(to.link, message);
            return;
          }
          this.witness.recordReceived(to.node, message);
          to.node.machine.received(to.link, message);
        });
      });
    }
  }

  #close(near: End): void {
    if (!near.open) return;
    near.open = false;
    this.#ends.delete(near);
    const far = near.peer;
    if (far === undefined) return;
    this.clock.after(this.delayMs(), () => {
      if (!far.open || this.isCut(near.node, far.node)) return;
      far.open = false;
      this.#ends.delete(far);
      const { link, node } = far;
      if (link !== undefined) node.whenAwake(() => node.machine.disconnected(link, true));
    });
  }

  /** A crash closes all connections of the node. */
  dropLinksOf(node: SimNode): void {
    for (const end of this.#ends) if (end.node === node) this.#close(end);
  }
}
