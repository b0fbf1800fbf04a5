/** Runs the commands as exactly the users that docs/rights.md defines. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startCluster, startServer, type TestNode } from '../../src/testing/index.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { signalled, trib } from '../helpers/programs/run.ts';
import { allEngines, describeOn, isRedis6, on } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';

const page = readFileSync(join(import.meta.dirname, '../../docs/rights.md'), 'utf8');
const definitions = [...page.matchAll(/^ACL SETUSER .*/gm)].map(([line]) => line.split(' '));

describeOn(
  allEngines.filter((engine) => !isRedis6(engine)),
  (engine) => {
    if (engine === 'bundled') simulated();
    it('inspects and administers with the documented permissions', async () => {
      const cluster = await startCluster({
        ...on(engine),
        masters: 0,
        spares: 8,
        config: { appendonly: 'no', 'cluster-node-timeout': '3000' },
      });
      const source = await startServer();
      const dir = tempDir();
      onTestFinished(async () => {
        await Promise.all([cluster.stop(), source.stop()]);
      });
      const nodes = cluster.spares;
      expect(definitions).toHaveLength(3);
      for (const node of [...nodes, source]) await node.send(definitions);
      await source.send(Array.from({ length: 500 }, (_, index) => ['SET', `key${index}`, 'value']));
      const addresses = nodes.map(({ address }) => address);
      const [a, b, c, replica, , , added, successor] = addresses;
      const runAs = async (user: string, line: string): Promise<string> => {
        const env = { REDISCLI_AUTH: 'PASSWORD', TRIB_FROM_AUTH: 'PASSWORD' };
        const { code, stdout, stderr } = await trib([...line.split(' '), '--user', user], { env });
        expect(code, `${line}\n${stdout.slice(-500)}${stderr}`).toBe(0);
        expect(stdout, line).not.toMatch(/unknown|NOPERM/);
        return stdout;
      };

      await runAs('administrator', `create ${addresses.slice(0, 6).join(' ')} --replicas 1 --wait --yes`);
      writeFileSync(join(dir, 'cluster.json'), JSON.stringify({ replicas: 1, nodes: addresses.slice(0, 6) }));
      await runAs('inspector', `diff ${dir}/cluster.json`);
      await runAs('administrator', `import ${a} --from ${source.address} --from-user administrator --yes`);
      await runAs('administrator', `backup ${a} ${dir}/backup`);
      const [first, second] = nodes as [TestNode, TestNode];
      await second.call('CLUSTER', 'SETSLOT', 0, 'IMPORTING', String(await first.call('CLUSTER', 'MYID')));
      for (const line of [
        `fix ${a} --roll-back --fix-moving-slots`,
        `restore ${dir}/backup ${a}`,
        `reshard ${a} --from ${b} --to ${c} --slots 300 --engine migrate`,
        `rebalance ${a} --by memory`,
        `add-node ${added} ${a}`,
        `reshard ${a} --from ${b} --to ${added} --slots 200`,
        `replace-node ${a} ${added} ${successor}`,
        `drain ${a} ${successor}`,
        `del-node ${a} ${successor}`,
        `failover ${a} ${replica}`,
        `set-timeout ${a} 5000`,
      ])
        await runAs('administrator', `${line} --yes`);
      for (const node of [...nodes, source]) expect(await node.call('ACL', 'LOG')).toEqual([]);

      for (const command of ['wait', 'check', 'nodes', 'slots']) await runAs('inspector', `${command} ${a}`);
      expect(await runAs('inspector', `info ${a}`)).toContain('500 keys');
      const watch = ['watch', `${a}`, '--json', '--user', 'inspector', '--pass', 'PASSWORD'];
      expect((await signalled(watch, 'SIGTERM', (text) => text.includes('\n'))).stdout).toContain('"nodes"');
    });
  },
);
