/** Runs the command line of trib as a process of a simulation, with pipes as its standard streams. */
import { join } from 'node:path';
import { main } from '../../../src/main.ts';
import type { Child, SpawnOptions, World } from './world.ts';

const root = join(import.meta.dirname, '../../..');

export function startTrib(world: World, args: readonly string[], options?: SpawnOptions): Child {
  world.log(`$ trib ${args.join(' ')}`);
  const child = world.spawn(() => main(root), args, options);
  void child.exited.then(({ code }) => world.log(code === null ? 'trib was killed' : `exit code ${code}`));
  return child;
}
