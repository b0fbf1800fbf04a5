import { describe, expect, it } from 'vitest';
import { allRows, sentinelRows } from '../../../../src/node/command-list.ts';
import { argumentsOf } from '../../../../src/node/commands/table/docs.ts';
import { deprecations, systemCommands } from '../../../../src/node/commands/table/retired.ts';
import { parseSyntax, usageOf } from '../../../../src/node/commands/table/syntax.ts';
import { syntaxLines } from '../../../../src/node/commands/table/syntax-lines.ts';
import { createCommandTable } from '../../../../src/node/commands/table/table.ts';

describe('argument syntax', () => {
  it('only exists for known commands', () => {
    const tables = [allRows, sentinelRows].map((rows) => createCommandTable(rows));
    const names = [...Object.keys(syntaxLines), ...Object.keys(deprecations), ...systemCommands];
    expect(names.filter((name) => !tables.some((table) => table.find(name)))).toEqual([]);
  });

  it('exists for every command with keys', () => {
    const commands = createCommandTable(allRows).rows.flatMap((row) => [row, ...(row.subcommands ?? [])]);
    const missing = commands.filter(
      ({ fullName, keySpecs }) => keySpecs.length > 0 && argumentsOf(fullName).length === 0,
    );
    expect(
      missing.map(({ fullName }) => fullName),
      'Add a line to syntax-lines.ts',
    ).toEqual([]);
  });

  it('is parsed correctly', () => {
    expect(parseSyntax("key#0 [LIMIT~o_c={offset:integer count}@2.0.0] ['=']")).toEqual([
      { name: 'key', type: 'key', keySpecIndex: 0 },
      expect.objectContaining({ name: 'o_c', type: 'block', token: 'LIMIT', since: '2.0.0', optional: true }),
      { name: '=', type: 'pure-token', token: '=', optional: true },
    ]);
    expect(parseSyntax('x=(A|B c) [id...@5.0.0]')).toEqual([
      {
        name: 'x',
        type: 'oneof',
        parts: [
          { name: 'a', type: 'pure-token', token: 'A' },
          { name: 'b', type: 'pure-token', token: 'B' },
          { name: 'c', type: 'string' },
        ],
      },
      { name: 'id', type: 'string', multiple: true, since: '5.0.0', optional: true },
    ]);
  });

  it.each(['[a', 'a=(b', 'a=', '~a', '(a)', 'a]'])('rejects %s', (line) => {
    expect(() => parseSyntax(line)).toThrow();
  });

  it.each([
    ['zrange', 'key start stop [BYSCORE|BYLEX] [REV] [LIMIT offset count] [WITHSCORES]'],
    ['mset', 'key value [key value ...]'],
    ['sort_ro', 'key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC|DESC] [ALPHA]'],
    ['lmove', 'source destination <LEFT|RIGHT> <LEFT|RIGHT>'],
  ])('of %s is shown as %s', (name, usage) => {
    expect(usageOf(argumentsOf(name))).toBe(usage);
  });
});
