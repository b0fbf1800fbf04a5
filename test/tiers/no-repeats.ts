/** Fails a test of the server tier that the bundled tier runs too. */
import { beforeEach } from 'vitest';
import { isEnginesFile } from './needs.ts';

beforeEach(({ task }) => {
  if (isEnginesFile() && !task.tags?.length)
    throw new Error(
      'This test names no real server, so both tiers would run it. ' +
        'Put it under describeOn, or in a file named *.test.ts or *.servers.test.ts.',
    );
});
