/** Sees the packets of a simulation before their receiver does. */
import type { SimSocket } from '../../sim/world/socket.ts';
import type { World } from '../../sim/world/world.ts';

/** `see` may change the bytes. Returns what ends it. */
export function watchPackets({ network }: World, see: (to: SimSocket, packet: Buffer) => void): () => void {
  const former = network.onPacket;
  network.onPacket = (to, packet) => {
    see(to, packet);
    former?.(to, packet);
  };
  return () => {
    network.onPacket = former;
  };
}
