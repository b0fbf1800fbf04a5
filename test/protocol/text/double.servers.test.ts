import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatDouble } from '../../../src/protocol/text/double.ts';

describe('floating-point numbers', () => {
  it('are formatted like printf("%.17g")', async () => {
    const halves = fc.bigInt({ min: 2n ** 49n, max: 2n ** 53n }).map((n) => Number(n) / 8);
    const short = fc.tuple(fc.integer(), fc.integer({ min: 0, max: 63 })).map(([n, part]) => n + part / 64);
    const values = await fc.sample(
      fc.oneof(fc.double({ noNaN: true }), fc.float({ noNaN: true }), halves, short),
      {
        numRuns: 2000,
        seed: 20_240_817,
      },
    );
    const finite = values.filter(Number.isFinite);
    // Print all digits, so that awk reads exactly the same number.
    const exact = finite.map((value) =>
      value === 0 && Object.is(value, -0) ? '-0' : value.toExponential(60),
    );
    const printed = execFileSync('awk', ['{ printf "%.17g\\n", $1 }'], { input: exact.join('\n') });
    expect(finite.map(formatDouble)).toEqual(printed.toString().trimEnd().split('\n'));
  });
});
