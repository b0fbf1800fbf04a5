import { describe, expect, it } from 'vitest';
import { expectFailure, trib } from '../../helpers/programs/run.ts';
import { describeOn, serversAnd } from '../../helpers/servers/engines.ts';
import { startGroup } from '../../helpers/servers/live-group.ts';
import { until } from '../../helpers/servers/servers.ts';
import { useStarted } from '../../helpers/servers/use-started.ts';

describeOn(serversAnd('redis-6'), (engine) => {
  const group = useStarted(() =>
    startGroup({ servers: [engine, engine], sentinels: [engine, engine, engine] }),
  );

  it('trib check finds a healthy group through any Sentinel', async () => {
    for (const port of group().sentinels) {
      const { code, stdout, stderr } = await trib(['check', `localhost:${port}`]);
      expect([code, stderr]).toEqual([0, '']);
      expect(group().normalise(stdout)).toContain('mymaster: master, 1 replica, 3 Sentinels, quorum 2\n[OK]');
    }
  });
});

describeOn(['redis-server'], () => {
  describe('a group with problems', () => {
    const group = useStarted(() => startGroup({ password: 'secret' }));
    const env = { REDISCLI_AUTH: 'secret' };

    it('trib nodes lists servers and Sentinels', async () => {
      const seed = group().at(group().sentinels[1]);
      const { stdout } = await trib(['nodes', seed, '--json'], { env });
      const { nodes, masters } = JSON.parse(stdout);
      expect(masters).toMatchObject([{ name: 'mymaster', port: group().servers[0], quorum: 2 }]);
      expect(nodes.map(({ role }: { role: string }) => role)).toEqual([
        ...['sentinel', 'sentinel', 'sentinel', 'master', 'replica', 'replica'],
      ]);
      const table = (await trib(['nodes', seed], { env })).stdout.split('\n');
      expect(group().normalise(table[1] ?? '')).toMatch(/^master +master +mymaster +0 +- +ok +7/);
    });

    it('a missing password is an error of authentication', async () => {
      expectFailure(await trib(['check', group().at(group().sentinels[0])]), 4, 'REDISCLI_AUTH');
    });

    it('a Sentinel that is gone is a warning, and without a majority an error', async () => {
      const [first, second, third] = group().sentinels;
      const findings = async (): Promise<string[]> => {
        const { code, stdout } = await trib(['check', group().at(first), '--json'], { env });
        const document = JSON.parse(stdout);
        expect(document.ok).toBe(code === 0);
        return document.findings.map(
          ({ severity, kind }: { severity: string; kind: string }) => `${severity} ${kind}`,
        );
      };
      await group().kill(third);
      expect(await findings()).toEqual(['warning stale-sentinel']);
      await group().kill(second);
      expect(await findings()).toEqual([
        'error no-majority',
        'warning stale-sentinel',
        'warning stale-sentinel',
      ]);
      group().restart(second);
      group().restart(third);
      await until(async () => (await findings()).length === 0, 'a healthy group');
    });
  });

  it('other commands say that they need a cluster', async () => {
    await using group = await startGroup({
      servers: ['redis-server'],
      sentinels: ['redis-server'],
      quorum: 1,
    });
    const seed = group.at(group.sentinels[0]);
    for (const words of [
      ['info', seed],
      ['slots', seed],
      ['fix', seed],
      ['rebalance', seed, '--yes'],
    ]) {
      expectFailure(await trib(words), 1, 'is a Sentinel, not a node of a cluster');
    }
  });
});
