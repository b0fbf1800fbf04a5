import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';

it('a timer whose time has passed fires without a warning of Node.js', () => {
  const clock = JSON.stringify(new URL('../../src/core/clock.ts', import.meta.url).href);
  const script = `import(${clock}).then(({ systemClock }) => systemClock.after(-5, () => console.log('fired')))`;
  const { stdout, stderr } = spawnSync(process.execPath, ['-e', script], { encoding: 'utf8' });
  expect([stdout, stderr]).toEqual(['fired\n', '']);
});
