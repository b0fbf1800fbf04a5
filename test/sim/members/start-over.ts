/** Lets a machine fail at a given request of `create --reset`, and judges. */
import { Failure, type Stage, type Way } from '../servers/failure.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';

/** Returns what trib has done wrong; undefined if it has ended before the moment, which is that of a `Case`. */
export async function startOver(
  stage: Stage,
  victim: Server,
  way: Way,
  moment: string,
): Promise<string[] | undefined> {
  const { world, cluster, application } = stage;
  await cluster.save();
  const nodes = cluster.members;
  const addresses = nodes.map(({ address }) => address);
  const keyCount = application.keysOn(nodes).size;
  const consent = ['--allow-data-loss', '--yes'];
  const trib = startTrib(world, ['create', ...addresses, '--replicas=1', '--reset', ...consent]);
  const [count, word] = moment.split(' ').reverse();
  let [left, hasBegun] = [Number(count), false];
  let failure: Failure | undefined;
  const unwatch = world.network.watch((to, packet) => {
    if (to.peer?.owner !== trib.owner) return;
    hasBegun ||= packet.includes('\nSETNAME\r');
    if (hasBegun && (!word || packet.includes(`\n${word}\r`)) && --left === 0)
      world.scheduler.after(world.network.latencyMs() / 2, () => {
        failure = new Failure(stage, victim, way);
      });
  });
  const { code, stderr } = await trib.exited.finally(unwatch);
  if (failure === undefined) return undefined;
  await failure.over;
  if (!victim.isUp) await victim.boot();
  if (application.keysOn(nodes).size < keyCount && /deleted no key|Nothing was changed/.test(stderr))
    return [`untrue: ${stderr}`];
  const run = async (...args: string[]) => (await startTrib(world, [...args, ...consent]).exited).code;
  // An election can outdate the plan, and an early failure leaves none.
  if (code !== 0 && (await run('resume', `${addresses[0]}`)) !== 0)
    await run('create', ...addresses, '--replicas=1', '--reset');
  const illness = await cluster.untilWell();
  if (illness !== undefined) return [`not recovered: ${illness}`];
  if (cluster.replicas.length !== 3) return [`false success: ${cluster.replicas.length} replicas`];
  return application.keysOn(nodes).size > 0 ? ['false success: old keys are back'] : [];
}
