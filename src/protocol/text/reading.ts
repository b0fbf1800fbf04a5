/** Reads from INFO how far a master has come in its replication stream. */
import { type InfoFields, infoNumber } from './info.ts';

/** Where the writes of a master stood at one moment. */
export interface Reading {
  readonly runId: string;
  readonly replicationId: string;
  readonly offset: number;
}

export function readingOf(info: InfoFields, runId = info.get('run_id') ?? ''): Reading {
  const offset = infoNumber(info, 'master_repl_offset') ?? 0;
  return { runId, replicationId: info.get('master_replid') ?? '', offset };
}
