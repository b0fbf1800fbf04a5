/** Lets a test of the simulator cause a fault at a chosen moment. */
import type { Server } from '../servers/server.ts';
import type { SimSocket } from '../world/socket.ts';
import { type Child, currentWorld, type World } from '../world/world.ts';

export const world = (): World => currentWorld() as World;
export const nowMs = (): number => world().scheduler.timeMs;
export const deny = (node: Server, command: string) => node.call('ACL', 'SETUSER', 'default', `-${command}`);
export const vanish = async (child: Child): Promise<void> => {
  world().network.silence(child.owner);
  child.kill('SIGKILL');
};
/** Ctrl-Z, and `fg` after this time. */
export const suspend = ({ owner }: Child, ms: number): Promise<void> => {
  owner.suspendedUntilMs = nowMs() + ms;
  return world().sleep(ms);
};
export const cutLink = ({ owner }: Child, ms: number): Promise<void> => {
  world().network.cut(owner, ms);
  return world().sleep(ms);
};
/** Acts before the first packet for which the condition holds. */
export const whenArrives = <T>(holds: (to: SimSocket, packet: Buffer) => boolean, act: () => T): Promise<T> =>
  new Promise((resolve) => {
    const unwatch = world().network.watch((to, packet) => {
      if (!holds(to, packet)) return;
      unwatch();
      resolve(act());
    });
  });
/** Acts before the node gets the first such request. */
export const whenSent = <T>(node: Server, request: RegExp, act: () => T): Promise<T> =>
  whenArrives((to, packet) => to.localPort === node.port && request.test(String(packet)), act);

/** Stops the node at its first such command. */
export function stallAt(node: Server, word: string, ms: number): void {
  void whenSent(node, new RegExp(`\\n${word}\\r`), () => {
    node.pause();
    world().scheduler.after(ms, () => node.resume());
  });
}
