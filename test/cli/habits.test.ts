/** Types command lines with the habits of other tools, for every command and flag to which a habit applies. */
import type { Command } from '@oclif/core/command';
import { describe, expect, it } from 'vitest';
import { commands } from '../../src/operations/index.ts';
import { expectFailure, trib } from '../helpers/programs/run.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

const typed = (line: string, env = {}) => trib(line.split(' '), { env });

// The arguments of trib node are those of redis-server.
describe.each(Object.entries(commands).filter(([name]) => name !== 'node'))('trib %s', (name, load) => {
  async function flags() {
    const command: Command.Class = await load();
    return Object.entries({ ...command.baseFlags, ...command.flags });
  }

  it('is the same after "cluster"', async () => {
    const plain = await typed(`${name} --nonsense`);
    expect(await typed(`cluster ${name} --nonsense`)).toEqual(plain);
    expect(await typed(`--nonsense cluster ${name}`)).toEqual(plain);
  });

  it('refuses a value for each flag that takes none', async () => {
    for (const [flag, { type }] of await flags())
      if (type === 'boolean')
        expectFailure(await typed(`${name} --${flag}=false`), 2, `--${flag} takes no value.`);
  });

  it('names --json for the output flags of other tools', async () => {
    if (!(await flags()).some(([flag]) => flag === 'json')) return;
    const action = { acl: ['diff'], config: ['diff'], profile: ['list'] }[name] ?? [];
    // The -o of a backup means its folder.
    for (const form of [
      ...(name === 'backup' ? [] : ['-o json']),
      '-ojson',
      '--output=json',
      '--format json',
    ])
      expectFailure(await typed([name, ...action, form].join(' ')), 2, 'use --json');
  });

  it('reads no number with a comma as another number', async () => {
    for (const [flag, definition] of await flags())
      if ('max' in definition) expectFailure(await typed(`${name} --${flag} 1,000`), 2, 'not "1,000"');
  });
});

it.each([
  ['status 127.0.0.1:7000', 'trib check HOST:PORT'],
  ['down 127.0.0.1:7000', 'takes no arguments'],
  ['node list', '`trib nodes`'],
  ['node status', '`trib check`'],
  ['nodes list', '`trib nodes`'],
  ['get nodes', '`trib nodes`'],
  ['delete node 7000', 'mean `trib del-node`?'],
  ['list keys', '`trib keys`'],
  ['config get 7000 maxmemory', 'trib call HOST:PORT config get NAME'],
  ['acl list', 'trib call HOST:PORT acl list'],
  ['profile rm prod', 'trib profile remove'],
  ['apply -f cluster.yaml', 'Give FILE as an argument'],
  ['create --file cluster.yaml', 'Give FILE as an argument'],
  ['backup 7000 -o out', 'Give DIR as an argument'],
  ['sync --from 6379 --to 7000', 'Give HOST:PORT as an argument, without --to'],
  ['config set 7000 hz=20', 'taken as the NAME'],
  ['drain 7000 --node 7001', 'Give NODE as an argument'],
  ['rebalance 7000 --dry-run=client', 'write --dry-run alone'],
  ['check 7000 -json', 'Did you mean --json?'],
  ['call 7000 del key --dry-run', 'has no dry run'],
  ['reshard 7000 --slots 1,000', 'without separators: 1000'],
  ['reshard 7000 --slots 5,461', 'without separators: 5461'],
  ['sync 7000 --rate 10_000', 'without separators: 10000'],
  ['reshard 7000 --range 1,000-2,000', 'without thousands separators'],
  ['restore dir 7000 --range 1,000', 'without thousands separators'],
])('trib %s names the right form', async (line, text) => {
  expectFailure(await typed(line), 2, text);
});

it.each([
  ['reshard --slots 1,000', '--range'],
  ['reshard --slots 200-100', '--range'],
  ['resume --force', '--forget'],
  ['reshard --replica', '--replace'],
  ['restore --rate 5', '--range'],
  ['sync --replace', '--replace-target'],
  ['resize', 'resume'],
  ['status redis://:geheim@127.0.0.1:7000', 'geheim'],
  ['config redis://:geheim@127.0.0.1:7000', 'geheim'],
])('the refusal of trib %s does not say %s', async (line, text) => {
  const { code, stderr } = await typed(line);
  expect([code, stderr]).toEqual([2, expect.not.stringContaining(text)]);
});

it.each(['drain', 'del-node', 'replace-node', 'backup', 'set-timeout'])(
  'trib %s says that its only argument was taken as the cluster',
  async (name) => {
    const ran = await typed(`${name} 127.0.0.1:7002`, { TRIB_CLUSTER: '127.0.0.1:7000' });
    expectFailure(
      ran,
      2,
      '127.0.0.1:7002 was taken as the address of the cluster, in place of TRIB_CLUSTER.',
    );
  },
);
