import { describe, expect, it } from 'vitest';
import { signalCodes } from '../../../src/cli/process/interrupts.ts';
import { exitCodes } from '../../../src/core/errors.ts';
import { commands } from '../../../src/operations/index.ts';
import { expectFailure, expectOutput, trib } from '../../helpers/programs/run.ts';
import { simulated } from '../../sim/world/vitest.ts';

describe('trib --help', () => {
  it('every command has examples and a summary that is a sentence', async () => {
    for (const [name, load] of Object.entries(commands)) {
      const command = await load();
      expect([name, command.examples.length > 0]).toEqual([name, true]);
      expect([name, command.summary]).toEqual([name, expect.stringMatching(/^[A-Z].*\.$/)]);
    }
  });

  it('begins with the examples', async () => {
    const { code, stdout } = await trib(['help', 'reshard']);
    const places = ['EXAMPLES', 'USAGE', 'DESCRIPTION', '\nFLAGS', 'GLOBAL FLAGS'].map((head) =>
      stdout.indexOf(head),
    );
    expect([code, places]).toEqual([0, [...places].sort((a, b) => a - b)]);
    expect(Math.min(...places)).toBeGreaterThan(0);
  });

  it('lists every command once, in groups', async () => {
    const { stdout } = await trib(['--help']);
    for (const name of Object.keys(commands))
      expect([name, stdout.match(new RegExp(`^  ${name} `, 'gm'))?.length]).toEqual([name, 1]);
    expect(stdout).toMatch(/^MOVE SLOTS\n {2}reshard /m);
    expect(stdout.split('\n').filter((line) => line.length > 80)).toEqual([]);
  });
});

it('A bare trib shows how to start on one screen, between two prompts', async () => {
  const { code, stdout } = await trib([]);
  const rows = stdout.trimEnd().split('\n');
  expect([code, rows.filter((row) => row.length > 80)]).toEqual([0, []]);
  expect(rows.length).toBeLessThanOrEqual(22);
  expect(stdout).toMatch(
    /GET STARTED.*trib up.*trib create.*trib check.*trib reshard.*trib --help.*exit-codes/s,
  );
});

describe('the help', () => {
  simulated();

  it.each([
    ['create --help', ['replicas']],
    ['help reshard', ['from', 'to']],
    ['rebalance --help', ['weight', 'by']],
    ['reshard --help', ['from', 'to', 'slots', 'range']],
    ['pace --help', ['rate', 'max-pause', 'max-load', 'pause', 'continue']],
    ['slots --help', ['heat']],
  ])('begins with the flags that matter: %s', async (line, first) => {
    const { stdout } = await trib(line.split(' '));
    const names = stdout.split('\nFLAGS\n')[1]?.match(/(?<=^ {2}(-\w, )?--)[\w-]+/gm);
    expect(names?.slice(0, first.length)).toEqual(first);
  });

  it('explains every exit code', async () => {
    const { stdout } = await trib(['help', 'exit-codes']);
    const listed = stdout.match(/(?<=^ {2}(\d+, )*)\d+/gm)?.map(Number);
    expect(new Set(listed)).toEqual(new Set(Object.values({ ...exitCodes, ...signalCodes })));
  });
});

describe('habits', () => {
  it.each([
    [['-h'], 'GET STARTED'],
    [['-h', 'reshard'], '--slots N'],
    [['version'], 'trib/'],
    [['help', 'connect'], '--pass-command COMMAND'],
  ])('are met: %j', async (words, text) => {
    expectOutput(await trib(words), 0, text);
  });
});

describe('habits that trib does not meet', () => {
  simulated();

  it.each([
    [['delete'], 'Did you mean `trib del-node` or `trib delete-keys`?'],
    [['keys', 'session:*'], 'put --match or --exclude before'],
    [['delete-keys', '--include', 'a'], 'Did you mean --match?'],
    [['rebalance', 'dry-run'], 'Did you mean --dry-run?'],
    [['restore', '--no-replace'], '--no-replace\nSee:'],
    [['remove-node'], 'Did you mean `trib del-node`?'],
    [['check', '--host', 'a'], 'Give the address as an argument'],
    [['-h', 'a', '-p', '1', 'check'], 'Give the address as an argument'],
    [['--auth', 'geheim', 'check'], 'Did you mean --pass?'],
    [['reshard', '--slots', '100-200'], 'use --range 100-200'],
    [['reshard', '--from', '5b2c', '10a4', '--to', '8f30'], '--from A,B'],
    [['--user', 'ops', '--cacert', 'ca.crt', 'check', 'a:1'], '--cacert needs --tls.'],
  ])('get an answer that helps: %j', async (words, text) => {
    expectFailure(await trib(words), 2, text);
  });
});

describe('a mistyped command or flag', () => {
  simulated();

  it.each([
    [['chekc', '127.0.0.1:7000'], 'Did you mean `trib check`?'],
    [['rebal'], 'Did you mean `trib rebalance`?'],
    [['reshard', '--slotz', '3'], 'Did you mean --slots?'],
    [['add-node', '--slve'], 'Did you mean --slave?'],
  ])('gets a suggestion: %j', async (words, suggestion) => {
    expectFailure(await trib(words), 2, suggestion);
  });

  it('gets no suggestion if nothing is similar, and values are never printed', async () => {
    const { stderr } = await trib(['check', '--kennwort=geheim']);
    expect(stderr).toContain('Unknown flag: --kennwort\nSee: trib check --help\n');
    expect(stderr).not.toContain('geheim');
    expect((await trib(['frobnicate'])).stderr).toBe('Unknown command "frobnicate".\nSee: trib --help\n');
  });
});

describe('flags and arguments that do not fit together', () => {
  simulated();

  it.each([
    [['failover', '--force', '--takeover'], '--force and --takeover cannot be used together.\n'],
    [['add-node', '--master-id', '8f30'], '--master-id needs --replica.\n'],
    [['restore', '127.0.0.1:7000', 'backup'], 'Usage: trib restore DIR HOST:PORT\n'],
  ])('are explained: %j', async (words, explanation) => {
    expectFailure(await trib(words), 2, explanation);
  });
});
