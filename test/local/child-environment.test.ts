import { expect, it } from 'vitest';
import { childEnvironment } from '../../src/local/child-environment.ts';

it('nodes inherit the environment, but for passwords', () => {
  const kept = { PATH: '/bin', NODE_OPTIONS: '--max-old-space-size=8192' };
  const withheld = { REDISCLI_AUTH: 'a', TRIB_FROM_AUTH: 'b' };
  expect(childEnvironment({ ...kept, ...withheld })).toEqual(kept);
});
