/** Runs the command line of trib as a process of a simulation, with pipes as its standard streams. */
import { join } from 'node:path';
import { Config } from '@oclif/core/config';
import { commandOptions } from '../../../src/cli/oclif-config.ts';
import { main } from '../../../src/main.ts';
import type { Child, SpawnOptions, World } from './world.ts';

const root = join(import.meta.dirname, '../../..');

let loaded: Promise<unknown> | undefined;

/** oclif imports modules at its first use. Time would pass meanwhile, because the simulation cannot see that. */
function loadOclif(): Promise<unknown> {
  loaded ??= commandOptions(root).then((options) => Config.load(options));
  return loaded;
}

export function startTrib(world: World, args: readonly string[], options?: SpawnOptions): Child {
  world.log(`$ trib ${args.join(' ')}`);
  const child = world.spawn(
    () => world.scheduler.outside(0, loadOclif).then(() => main(root)),
    args,
    options,
  );
  void child.exited.then(({ code }) => world.log(code === null ? 'trib was killed' : `exit code ${code}`));
  return child;
}
