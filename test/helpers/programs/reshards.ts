/** The reshards that tests ask for on the command line. */

/** The arguments that move a number of slots from one master to another. */
export function moveCount(seed: string, from: string, to: string, slots: number): string[] {
  return ['reshard', seed, '--from', from, '--to', to, '--slots', String(slots)];
}

/** The arguments that move the slots of `range` to a master. */
export function moveRange(seed: string, range: string, to: string): string[] {
  return ['reshard', seed, '--range', range, '--to', to];
}
