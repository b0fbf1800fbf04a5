import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { trib } from '../helpers/programs/run.ts';
import { type LiveCluster, startCluster } from '../helpers/servers/clusters.ts';
import { needs } from '../helpers/servers/engines.ts';
import { codeWords, documented, documents, nodes } from './output-reference.shared.ts';

describe('docs/reference/output.md', () => {
  describe('compared with the output of commands', needs('redis-server'), () => {
    let live: LiveCluster;
    beforeAll(async () => {
      live = await startCluster(3, { engine: 'redis-server' });
    });
    afterAll(() => live?.stop());

    const commands = (): string[][] => [
      ['check', live.seed],
      ['info', live.seed],
      ['nodes', live.seed],
      ['slots', live.seed],
      ['call', live.seed, 'ping'],
      ['rebalance', live.seed, '--dry-run'],
      ['reshard', live.seed, '--from', live.seed, '--to', live.addresses[1] ?? '', '--slots', '2', '--yes'],
      ['reshard', live.seed, '--nonsense'],
    ];

    it('lists all fields of --json', async () => {
      for (const words of commands()) {
        const { stdout } = await trib([...words, '--json']);
        const document: Record<string, unknown> = JSON.parse(stdout);
        const known = codeWords(documents);
        expect([words, Object.keys(document).filter((field) => !known.has(field))]).toEqual([words, []]);
        const [node = {}] = Array.isArray(document['nodes']) ? document['nodes'] : [];
        expect(Object.keys(node).filter((field) => !codeWords(nodes).has(field))).toEqual([]);
      }
    });

    it('lists all fields of --events', async () => {
      for (const words of commands()) {
        const { stdout } = await trib([...words, '--events']);
        const lines = stdout
          .trim()
          .split('\n')
          .map((line): Record<string, unknown> => JSON.parse(line));
        expect(lines.length).toBeGreaterThan(0);
        for (const { v, time, type, ...fields } of lines) {
          expect([v, new Date(String(time)).toISOString()]).toEqual([1, time]);
          if (type === 'failed') continue;
          const known = documented.get(String(type));
          expect([type, Object.keys(fields).filter((field) => known?.has(field) !== true)]).toEqual([
            type,
            [],
          ]);
        }
      }
    });
  });
});
