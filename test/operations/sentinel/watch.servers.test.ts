import { afterAll, beforeAll, expect, it } from 'vitest';
import { signalled, trib } from '../../helpers/programs/run.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { type LiveGroup, startGroup } from '../../helpers/servers/live-group.ts';

describeOn(['redis-server'], () => {
  let group: LiveGroup;
  let seed: string;
  beforeAll(async () => {
    group = await startGroup();
    seed = group.at(group.sentinels[0]);
  });
  afterAll(() => group?.stop());

  it('trib watch shows servers, Sentinels and a failover', async () => {
    const { code, stdout } = await trib(['watch', seed, '--once']);
    expect(code).toBe(0);
    expect(stdout).toMatch(/^ok {2}3 nodes {2}1 master {2}0 keys/);
    expect(stdout).toContain('sentinels  3 of 3 answer');
    expect(stdout).not.toContain('slots');

    let isKilled = false;
    const watched = await signalled(
      ['watch', seed, '--json', '--interval', '0.5'],
      'SIGTERM',
      async (text) => {
        if (!isKilled && text.includes('\n')) {
          isKilled = true;
          await group.kill(group.servers[0]);
        }
        return text.includes('took over from');
      },
    );
    expect(watched.code).toBe(143);
    const last = JSON.parse(watched.stdout.trim().split('\n').at(-1) ?? '');
    expect(last.sentinels).toHaveLength(3);
    expect(group.normalise(JSON.stringify(last.events))).toMatch(/replica-\d took over from master\./);
  });
});
