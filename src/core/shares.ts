/** Compares how many keys are missing from two samples. Pure. */

export interface Share {
  readonly asked: number;
  readonly missing: number;
}

export const noShare: Share = { asked: 0, missing: 0 };

/** The samples are not taken at the same moment, so the rates at which their keys vanish may differ by this factor. */
const tolerance = 1.5;

export function addShares(...shares: readonly Share[]): Share {
  return shares.reduce((a, b) => ({ asked: a.asked + b.asked, missing: a.missing + b.missing }), noShare);
}

/** The probability that so many of all missing keys are in `sample`, if its keys vanish as those of `control` do. */
export function chanceOf(sample: Share, control: Share): number {
  if (sample.missing === 0 || control.asked === 0) return 1;
  const odds = (tolerance * sample.asked) / control.asked;
  const all = sample.missing + control.missing;
  // The upper tail of the binomial distribution, in logarithms since its terms are too small for numbers.
  let logTerm = all * Math.log(odds / (1 + odds));
  let chance = 0;
  for (let count = all; count >= sample.missing; count--) {
    chance += Math.exp(logTerm);
    logTerm += Math.log(count / (all - count + 1) / odds);
  }
  return chance;
}
