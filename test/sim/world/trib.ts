/** Runs the command line of trib as a process of a simulation, with pipes as its standard streams. */

import { join } from 'node:path';
import { Config } from '@oclif/core/config';
import { RunRecord } from '../../../src/cli/endings/run-record.ts';
import { commandOptions } from '../../../src/cli/oclif-config.ts';
import type { DataState } from '../../../src/core/data-state.ts';
import { rendered } from '../../../src/core/render.ts';
import { Observed } from '../../../src/engine/outcome/observed.ts';
import type { TribEvent } from '../../../src/events/events.ts';
import { main } from '../../../src/main.ts';
import { withParsedAdvice } from '../../helpers/programs/advised-commands.ts';
import { verifyEnding } from './endings.ts';
import type { Child, SpawnOptions, World } from './world.ts';

const root = join(import.meta.dirname, '../../..');

let loaded: Promise<unknown> | undefined;

/** oclif imports modules at its first use. Time would pass meanwhile, because the simulation cannot see that. */
function loadOclif(): Promise<unknown> {
  loaded ??= commandOptions(root).then((options) => Config.load(options));
  return loaded;
}

const eventsByProcess = new WeakMap<object, TribEvent[]>();
const { saw } = RunRecord.prototype;
// The simulated operator reads the text of a run, and the judge its events, as `--events` would print them.
RunRecord.prototype.saw = function (event) {
  if (['accounted', 'note', 'finished'].includes(event.type)) eventsByProcess.get(process)?.push(event);
  saw.call(this, event);
  // In a pipe, a success has no ending.
  if (event.type === 'finished' && this.topology !== undefined) void this.state;
};

const dataByProcess = new WeakMap<object, DataState>();
const { dataState } = Observed.prototype;
Observed.prototype.dataState = function (...args) {
  const data = dataState.apply(this, args);
  dataByProcess.set(process, { ...data, summary: rendered(data.summary) });
  return data;
};

export function startTrib(world: World, args: readonly string[], options?: SpawnOptions): Child {
  world.log(`$ trib ${args.join(' ')}`);
  const child = world.spawn(
    () => world.scheduler.outside(0, loadOclif).then(() => main(root)),
    args,
    options,
  );
  void child.exited.then(({ code }) => world.log(code === null ? 'trib was killed' : `exit code ${code}`));
  const events: TribEvent[] = [];
  eventsByProcess.set(child.owner.process, events);
  const exited = child.exited.then((exit) => {
    verifyEnding(child.owner.process, exit, events);
    return withParsedAdvice(args, { ...exit, events, data: dataByProcess.get(child.owner.process) });
  });
  return { ...child, exited };
}
