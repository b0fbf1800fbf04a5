import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { trib } from '../helpers/programs/run.ts';
import { type LiveCluster, startCluster } from '../helpers/servers/clusters.ts';
import { needs } from '../helpers/servers/engines.ts';

const root = resolve(import.meta.dirname, '../..');
const page = readFileSync(join(root, 'docs/output.md'), 'utf8');
const [documents = '', nodes = '', events = ''] = page.split(/^## /m).slice(1);

function codeWords(text: string): Set<string> {
  return new Set([...text.matchAll(/`([\w-]+)`/g)].map(([, word = '']) => word));
}

/** The fields of each event type in docs/output.md. */
const documented = new Map(
  [...events.matchAll(/^\| `([\w-]+)` \|(.*)\|$/gm)].map(([, type = '', row = '']) => [type, codeWords(row)]),
);

describe('docs/output.md', () => {
  it('lists every event type with all fields', () => {
    const source = readFileSync(join(root, 'src/runtime/events.ts'), 'utf8');
    const declared = [
      ...source.matchAll(/readonly type: '([\w-]+)'(.*?)(?=\/\*\*\n? |\n {2}\| |;\n\n|\n})/gs),
    ];
    const types = declared.map(([, type = '']) => type);
    expect([...documented.keys()].sort()).toEqual([...new Set(types)].sort());
    const missing = declared.flatMap(([, type = '', fields = '']) =>
      [...fields.matchAll(/readonly (\w+)\??:/g)]
        .map(([, field = '']) => field)
        // These are printed as `nodes` and `masters`.
        .filter((field) => !['topology', 'group'].includes(field))
        .filter((field) => documented.get(type)?.has(field) !== true)
        .map((field) => `${type}: ${field}`),
    );
    expect(missing).toEqual([]);
  });

  describe('compared with the output of commands', needs('redis-server'), () => {
    let live: LiveCluster;
    let seed = '';
    beforeAll(async () => {
      live = await startCluster(3, { engine: 'redis-server' });
      seed = live.addresses[0] ?? '';
    });
    afterAll(() => live?.stop());

    const commands = (): string[][] => [
      ['check', seed],
      ['info', seed],
      ['nodes', seed],
      ['slots', seed],
      ['call', seed, 'ping'],
      ['rebalance', seed, '--dry-run'],
      ['reshard', seed, '--from', seed, '--to', live.addresses[1] ?? '', '--slots', '2', '--yes'],
      ['reshard', seed, '--nonsense'],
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
