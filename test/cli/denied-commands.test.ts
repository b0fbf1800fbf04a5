import { expect, it } from 'vitest';
import { fillSlots } from '../helpers/data/filled-slots.ts';
import { trib } from '../helpers/programs/run.ts';
import { textAt } from '../helpers/servers/clusters.ts';
import { simulated } from '../sim/world/vitest.ts';
import { moveWords, start } from './busy-masters.shared.ts';

simulated();

it('a user with the rights of redis-cli gets one warning from the preflight, and no probes in the log', async () => {
  const live = await start('bundled', 1);
  await fillSlots(live, 2, 1);
  const rules = 'on >secret ~* +cluster +migrate +restore +restore-asking +select +info +ping'.split(' ');
  for (const port of live.ports) await textAt(port, 'ACL', 'SETUSER', 'mover', ...rules);
  const flags = ['--user', 'mover', '--pass', 'secret', '--dry-run', '--verbose', '--no-durable'];
  const { stdout, stderr } = await trib([...moveWords(live, 2, 'migrate'), ...flags]);
  expect(stdout.match(/^\[WARNING\] (?!Replica).*/gm)).toEqual([
    expect.stringMatching(
      /CONFIG GET, FUNCTION LIST or ACL LIST .* the node timeout, function libraries or ACL users\. trib assumes/,
    ),
  ]);
  expect(stderr).toBe('');
});
