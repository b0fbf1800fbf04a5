/** Formats numbers of bytes. */

const steps = ['bytes', 'kB', 'MB', 'GB', 'TB'];

/** "12 bytes", "3.4 MB": decimal units. */
export function byteCount(bytes: number): string {
  let [value, step] = [bytes, 0];
  while (value >= 1000 && step < steps.length - 1) {
    value /= 1000;
    step++;
  }
  return `${step === 0 ? value : value.toFixed(value < 10 ? 1 : 0)} ${steps[step]}`;
}
