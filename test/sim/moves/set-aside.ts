/** Follows the advice with which trib ends after it has set copies aside. */
import { startTrib } from '../world/trib.ts';
import type { Exit } from '../world/world.ts';
import { world } from './faults.ts';

export const printedRestore = /(?:otherwise restore it:|aside:)\s+`?trib restore (\S+\.rdb) ([\d.:]+)/;

export function restoreAsPrinted(text: string): Promise<Exit> {
  const [, file, node] = printedRestore.exec(text) ?? [];
  if (file === undefined || node === undefined) throw new Error(`No restore was advised: ${text}`);
  return startTrib(world(), ['restore', file, node, '--yes']).exited;
}
