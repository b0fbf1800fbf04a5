/** What an operator does after a failure: `trib resume`, or `trib fix` without a journal, and then what trib advises. */
import { startTrib } from '../world/trib.ts';
import type { Exit } from '../world/world.ts';
import type { Stage } from './failure.ts';

interface Finding {
  readonly severity: string;
  readonly cure?: string;
}

const maxAdvice = 3;

/** Merges the copies of a key or decides on old ones if trib asks for that, and then runs the command again. */
export async function repair(stage: Stage, args: readonly string[]): Promise<Exit[]> {
  const { world, application, watch = (exited) => exited } = stage;
  const run = (): Promise<Exit> => watch(startTrib(world, [...args, '--yes']).exited);
  const exit = await run();
  if (/restore its network, or stop it, and continue/.test(exit.stdout + exit.stderr)) {
    await stage.cluster.untilWell();
    return [exit, ...(await repair(stage, args))];
  }
  // Of the two ways with possible old copies, the first is the more likely one.
  const [, way] = /clients do not see them\.\n.*: trib (fix .*)/.exec(exit.stdout + exit.stderr) ?? [];
  if (way !== undefined) {
    const chosen = await repair(stage, way.replace(' --yes', '').split(' '));
    return [exit, ...chosen, ...(args[0] === 'resume' ? [await run()] : [])];
  }
  if (!/different values|two values/.test(exit.stdout + exit.stderr)) return [exit];
  await application.stop();
  application.mergeCopies();
  return [exit, await run()];
}

/** Runs the repairs that `trib check` advises, except those that have placeholders or consent to a loss. */
export async function followCheck(stage: Stage, seed: string): Promise<Exit[]> {
  const exits: Exit[] = [];
  for (let count = 0; count < maxAdvice && (await stage.cluster.untilWell()) !== undefined; count++) {
    const { stdout } = await startTrib(stage.world, ['check', seed, '--json']).exited;
    const [command] = ((JSON.parse(stdout).findings ?? []) as Finding[])
      .filter(({ severity }) => severity !== 'note')
      .flatMap(
        ({ cure = '' }) => cure.match(/(?<=`trib )(?:fix|resume|failover|del-node|add-node)[^`]*/g) ?? [],
      )
      .filter((line) => !/--allow-data-loss|--replace|\b[A-Z]{3,}\b/.test(line));
    if (command === undefined) break;
    exits.push(...(await repair(stage, command.split(' '))));
  }
  return exits;
}
