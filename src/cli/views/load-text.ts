/** Formats the load of slots and masters. */
import { byteCount } from '../../core/byte-count.ts';

/** "0.25% CPU", "34.1% CPU": share of one processor. */
export function cpuText(usecPerSecond: number): string {
  const percent = usecPerSecond / 10_000;
  return `${percent.toFixed(percent < 1 ? 2 : 1)}% CPU`;
}

/** "8.8 kB/s" */
export function trafficText(bytesPerSecond: number): string {
  if (Number.isNaN(bytesPerSecond)) return 'traffic not counted';
  return `${byteCount(Math.round(bytesPerSecond))}/s`;
}
