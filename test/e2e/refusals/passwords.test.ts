/** Without a flag, no command shows a password, changes it by accident, or leaves keys where it is not needed. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { restart } from '../../../src/index.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { eventsOf } from '../../helpers/programs/events-of.ts';
import { trib } from '../../helpers/programs/run.ts';
import { clusterOf, run } from './risks.shared.ts';

const env = { REDISCLI_AUTH: 'secret' };

describe('A new node without the password of the cluster', () => {
  async function start() {
    const started = await clusterOf({ spares: 1, password: 'secret' });
    await started.nodes[1].call('CONFIG', 'SET', 'requirepass', '');
    return started;
  }

  it.each([
    'add-node NEW SEED --replica',
    'add-node NEW SEED',
    'scale SEED --add NEW --replicas 0 --yes',
    'replace-node SEED SEED NEW --yes',
    'apply FILE --yes',
  ])('is refused by %s, unless it gets the password', async (words) => {
    const { nodes, seed } = await start();
    const file = join(tempDir(), 'cluster.yaml');
    writeFileSync(file, `replicas: 1\nnodes: ["${seed}", "${nodes[1].address}"]\n`);
    const line = words.replace('NEW', nodes[1].address).replaceAll('SEED', seed).replace('FILE', file);
    expect(await run(line, { env })).toEqual({
      code: 5,
      text: expect.stringMatching(/lacks the password.*--copy-setup/s),
    });
    expect(await run(`${line} --copy-setup --dry-run`, { env })).toMatchObject({ code: 0 });
  });

  it('is refused by create, which accepts nodes that all have it', async () => {
    const { cluster } = await clusterOf({ spares: 3, password: 'secret' });
    const line = `create ${cluster.spares.map(({ address }) => address).join(' ')} --dry-run`;
    expect(await run(line, { env })).toMatchObject({ code: 0 });
    await cluster.spares[2]?.call('CONFIG', 'SET', 'requirepass', '');
    expect(await run(line, { env })).toEqual({
      code: 5,
      text: expect.stringContaining('Only some nodes have a password'),
    });
  });
});

describe('restart', () => {
  const credentials = { username: undefined, password: 'secret' };

  it.each([
    ['stops at the first node that returns without the password', {}, 1],
    ['goes on if the password is saved', { password: 'secret' }, 2],
  ])('%s', async (_, options, count) => {
    const { nodes, seed } = await clusterOf({ replicas: 1, ...options });
    for (const node of nodes)
      await node.call('CONFIG', 'SET', 'requirepass', 'secret', 'masterauth', 'secret');
    const ports: number[] = [];
    const restartNode = async ({ port }: { readonly port: number }): Promise<void> => {
      ports.push(port);
      await nodes.find((node) => node.port === port)?.restart();
    };
    const ending = await eventsOf(restart({ seeds: seed, credentials, restartNode })).then(
      () => 'done',
      String,
    );
    expect([ending, ports.length]).toEqual([
      count === 2 ? 'done' : expect.stringContaining('without its password'),
      count,
    ]);
  });
});

it.each(['primaryauth', 'maxmemory 0 masterauth', 'masterauth Tr0ub4dor maxmemory'])(
  'call hides the password in CONFIG SET %s',
  async (words) => {
    const { seed } = await clusterOf();
    const { text } = await run(`call ${seed} config set ${words} Tr0ub4dor`);
    expect(text.split('\n')[0]).toMatch(/^>>> Calling config set (maxmemory 0 )?\w+auth \*\*\*$/);
  },
);

describe('A password from a file', () => {
  const saved = {
    'UTF-8 with a byte order mark': Buffer.from('\ufeffsécret\r\n'),
    'UTF-16': Buffer.from('\ufeffsécret\r\n', 'utf16le'),
  };

  it.each(Object.entries(saved))('is what an editor shows, in %s', async (_, input) => {
    const { nodes, seed } = await clusterOf();
    expect(await run(`config set ${seed} requirepass --yes`, { input })).toMatchObject({ code: 0 });
    expect(await nodes[0].call('AUTH', 'sécret')).toBe('OK');
    const file = join(tempDir(), 'password');
    writeFileSync(file, input);
    const command = `"${process.execPath}" -e "process.stdout.write(require('fs').readFileSync('${file}'))"`;
    expect(await trib(['info', seed, '--pass-command', command])).toMatchObject({ code: 0 });
    expect(await run(`info ${seed} --askpass`, { input: readFileSync(file) })).toMatchObject({ code: 0 });
  });

  it('is refused if it is not text', async () => {
    const { seed } = await clusterOf();
    const input = Buffer.from('s\xe9cret\n', 'latin1');
    expect(await run(`config set ${seed} requirepass --yes`, { input })).toEqual({
      code: 2,
      text: expect.stringContaining('is not text'),
    });
    expect(await run(`info ${seed}`)).toMatchObject({ code: 0 });
  });
});
