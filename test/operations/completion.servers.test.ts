import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { cleanly, run } from '../helpers/programs/run.ts';
import { dir, useSetUp } from './completion.shared.ts';

useSetUp();

describe('completion in bash', () => {
  /** Completions that bash offers at the end of the line. */
  const offered = async (line: string): Promise<string[]> => {
    const program = [
      `source ${join(dir, 'bash')}`,
      'complete -p trib >/dev/null || exit 9',
      `COMP_WORDS=(${line}); COMP_CWORD=$((\${#COMP_WORDS[@]} - 1))`,
      '_trib',
      `printf "%s\\n" "\${COMPREPLY[@]}"`,
    ];
    const ran = await cleanly(run('bash', ['--norc', '-c', program.join('\n')], { cwd: dir }));
    return ran.stdout.split('\n').filter((word) => word !== '');
  };

  it('offers commands', async () => {
    expect(await offered('trib ch')).toEqual(['check']);
    expect(await offered('trib re')).toEqual(expect.arrayContaining(['reshard', 'resume']));
    const all = await offered("trib ''");
    expect(all).toEqual(expect.arrayContaining(['call', 'check', 'create', 'help', 'reshard', 'up']));
  });

  it('offers only the flags of the command', async () => {
    expect(await offered('trib reshard --sl')).toEqual(['--slots']);
    expect(await offered('trib check --sl')).toEqual([]);
    expect(await offered('trib check --cacert')).toEqual(['--cacert', '--cacertdir']);
  });

  it('offers the values of a flag or an argument', async () => {
    expect(await offered("trib up --engine ''")).toEqual(['bundled', 'redis-server', 'valkey-server']);
    expect(await offered('trib up --engine = red')).toEqual(['redis-server']);
    expect(await offered('trib up --engine =')).toEqual(['bundled', 'redis-server', 'valkey-server']);
    expect(await offered('trib completion f')).toEqual(['fish']);
  });

  it('offers files and folders for flags that take them', async () => {
    expect((await offered("trib check --cacert ''")).sort()).toEqual(['bash', 'fish', 'zsh']);
    expect(await offered("trib check --cacertdir ''")).toEqual([]);
  });
});

describe('completion in zsh and fish', () => {
  for (const shell of ['zsh', 'fish'] as const) {
    it(`${shell} parses its script`, async () => {
      await cleanly(run(shell, ['-n', join(dir, shell)]));
    });
  }
});
