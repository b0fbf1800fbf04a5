import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { startNode } from '../../../src/node/node.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';

describe('sentinel.conf', () => {
  const dir = tempDir();
  const file = join(dir, 'sentinel.conf');

  const start = (lines: readonly string[], log: string[] = []) => {
    writeFileSync(file, `dir ${dir}\n${lines.join('\n')}\n`);
    return startNode({ argv: [file, '--sentinel'], anyPort: true, log: (line) => log.push(line) });
  };

  it.each([
    ['sentinel monitor m 127.0.0.1 1 0', 'Quorum must be 1 or greater.'],
    ['sentinel monitor m example.invalid 1 1', "Can't resolve instance hostname."],
    ['sentinel monitor m 127.0.0.1 65536 1', 'Invalid port number.'],
    ['sentinel monitor m 127.0.0.1 1', 'Unrecognized sentinel configuration statement.'],
    ['sentinel constructor x', 'Unrecognized sentinel configuration statement.'],
    ['sentinel auth-pass nosuch secret', 'No such master with specified name.'],
    ['sentinel myid short', 'Malformed Sentinel id in myid option.'],
    ['sentinel resolve-hostnames maybe', 'Please specify yes or no for the resolve-hostnames option.'],
  ])('refuses %s', async (line, message) => {
    const error = await start(['# comment', line]).then(
      () => undefined,
      (reason: { report?: string }) => reason,
    );
    expect(error).toMatchObject({ name: 'ConfigError', message });
    expect(error?.report).toContain('at line 3\n');
    expect(error?.report).not.toContain('secret');
  });

  it('is required', async () => {
    const log: string[] = [];
    await expect(startNode({ argv: ['--sentinel'], log: (line) => log.push(line) })).rejects.toThrow(
      'Sentinel needs config file on disk to save state. Exiting...',
    );
    expect(log.join('')).toMatch(/^\d+:X /);
  });

  it('keeps passwords and names that need quotes', async () => {
    const first = await start([
      'sentinel monitor "my master" 127.0.0.1 1 1',
      'sentinel auth-pass "my master" "a\\"b c"',
    ]);
    await first.close();
    const second = await startNode({ argv: [file, '--sentinel'], anyPort: true });
    const { masters, id: ownId } = second.parts.sentinel?.core ?? {};
    expect(masters?.get('my master')?.authPass).toBe('a"b c');
    expect(readFileSync(file, 'utf8')).toContain(`sentinel myid ${ownId}`);
    await second.close();
  });
});
