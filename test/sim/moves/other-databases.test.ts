/** A source on Valkey has keys in a second database, which rules out an atomic migration. */

import { expect, it } from 'vitest';
import { infoCalls, parseInfo } from '../../../src/protocol/text/info.ts';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import { keyOf, startWithoutCopies } from './four-slots.ts';

simulated();

async function startValkey() {
  const scene = await startWithoutCopies({ version: 'valkey-9.1', databases: 2 });
  const putAside = (node: Server, slot: number) =>
    node.send([
      ['SELECT', 1],
      ['SET', keyOf(slot, 999), 'x'],
      ['SELECT', 0],
    ]);
  /** Runs the line after its dry run. Returns the slots that the dry run names for MIGRATE, and the engines of the run. */
  async function enginesOf(command: string, ...flags: string[]) {
    const dry = await scene.run(command, ...flags, '--dry-run');
    const ran = await scene.run(command, ...flags, '--yes');
    expect([dry.code, ran.code], ran.text).toEqual([0, 0]);
    const calls = infoCalls(parseInfo(String(await scene.source.call('INFO', 'commandstats'))));
    return {
      named: /has keys in database 1.* MIGRATE moves slots (\S+) instead/.exec(dry.text)?.[1],
      used: ['migrate', 'cluster|migrateslots'].filter((name) => calls.has(name)),
    };
  }
  return { ...scene, putAside, enginesOf };
}

it('The dry run names MIGRATE, which the run uses', async () => {
  const { source, target, putAside, enginesOf } = await startValkey();
  await putAside(source, 100);
  expect(await enginesOf('reshard', '--range=0-3', '--to', target.address)).toEqual({
    named: '0-3',
    used: ['migrate'],
  });
});

it('Such keys on the target leave the move atomic', async () => {
  const { target, putAside, enginesOf } = await startValkey();
  await putAside(target, 6000);
  expect(await enginesOf('reshard', '--range=0-3', '--to', target.address)).toEqual({
    named: undefined,
    used: ['cluster|migrateslots'],
  });
});

it('Another source of the same plan stays atomic', async () => {
  const { source, target, third, putAside, enginesOf } = await startValkey();
  await putAside(source, 100);
  const engines = await enginesOf('reshard', '--range=0-3,16000', '--to', target.address);
  expect(engines).toEqual({ named: '0-3', used: ['migrate'] });
  expect(String(await third.call('INFO', 'commandstats'))).toContain('cluster|migrateslots');
});
