import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { documented, root } from './output-reference.shared.ts';

describe('docs/reference/output.md', () => {
  it('lists every event type with all fields', () => {
    const source = readFileSync(join(root, 'src/events/events.ts'), 'utf8');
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
});
