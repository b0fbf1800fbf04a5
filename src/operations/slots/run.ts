/** Measures the load of every slot of a cluster. Changes nothing. */
import type { Topology } from '../../cluster/topology.ts';
import { openPool } from '../../context/open-pool.ts';
import type { SeededOptions } from '../../context/options.ts';
import { measureLoad, type SlotLoad } from '../../survey/slot-load.ts';
import { survey } from '../../survey/survey.ts';

export interface SlotHeat {
  readonly topology: Topology;
  readonly load: SlotLoad;
}

/** Throws a TribError if no seed answers or masters do not count the load of their slots. */
export async function slotHeat(options: SeededOptions, measureMs: number): Promise<SlotHeat> {
  const pool = openPool(options);
  try {
    const topology = await survey(pool, options.seeds);
    return { topology, load: await measureLoad(pool, topology, pool.clock, measureMs) };
  } finally {
    pool.close();
  }
}
