/** A move that the operator stops half way, beside a client that writes. Each printed way is followed word for word. */
import { describe, expect, it } from 'vitest';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { whenSent, world } from './faults.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

type Scene = Awaited<ReturnType<typeof start>>;

const lines: Record<string, (scene: Scene) => string> = {
  reshard: ({ target }) => `--range 0-299 --to ${target.address}`,
  rebalance: ({ source }) => `--weight ${source.address}=0.9`,
  scale: ({ cluster }) => `--add ${cluster.all.slice(6).map(({ address }) => address)}`,
};

/** The commands below the line that begins with these words. */
function commandsAfter(aim: string, text: string): string[][] {
  const [, block = ''] = new RegExp(`${aim}.*:\\n((?: +(?:trib|redis-cli) .*\\n)+)`).exec(text) ?? [];
  return block
    .trim()
    .split(/\n +/)
    .map((line) => line.split(' '));
}

describe.each(Object.keys(lines))('A %s that is stopped', (command) => {
  it.each(['To continue', 'Or leave the cluster', 'Or go back'])('offers: %s', async (aim) => {
    const scene = await start({ spares: command === 'scale' ? 2 : 0 });
    const { cluster, source, third, run } = scene;
    const call = async (name: string, key: string, ...words: string[]) =>
      cluster.ownersOf(keySlot(key))[0]?.call(name, key, ...words);
    const keys = Array.from({ length: 1000 }, (_, at) => keyOf(at < 150 ? 2 * at : 16 * at, 100));
    for (const key of keys) await call('SET', key, key);
    const owners = () => keys.map((key) => cluster.ownersOf(keySlot(key))[0]?.address);
    const [first, client] = [owners(), { isOver: false }];
    const writing = (async () => {
      for (; !client.isOver; await world().sleep(5))
        await call('INCR', keyOf(3000, 0))?.catch(() => undefined);
    })();
    const trib = startTrib(world(), [
      command,
      third.address,
      ...(lines[command]?.(scene).split(' ') ?? []),
      '--rate=20',
      '--yes',
    ]);
    void whenSent(source, /MIGRATE/, () =>
      world()
        .sleep(1000)
        .then(() => trib.kill('SIGINT')),
    );
    const { code, stderr } = await trib.exited;
    const stopped = owners();
    expect([code, stopped.join() === first.join()], stderr).toEqual([130, false]);
    for (const [program, ...words] of commandsAfter(aim, stderr)) {
      const port = Number(words[words.indexOf('-p') + 1]);
      if (program === 'redis-cli') await cluster.all.find((node) => node.port === port)?.call('BGSAVE');
      else expect(await startTrib(world(), words).exited, `${stderr} ${words}`).toMatchObject({ code: 0 });
    }
    client.isOver = true;
    await writing;
    await cluster.untilQuiet();
    expect([owners().join() === first.join(), owners().join() === stopped.join()]).toEqual([
      aim === 'Or go back',
      aim === 'Or leave the cluster',
    ]);
    expect(await Promise.all(keys.map((key) => call('GET', key)))).toEqual(keys);
    expect(await run('check')).toEqual({ code: 0, text: expect.not.stringContaining('resume') });
    expect(await third.call('CLUSTER', 'INFO')).toContain(`cluster_known_nodes:${cluster.all.length}`);
  });
});

it.each([
  ['reshard', 'resume'],
  ['rebalance', 'resume'],
  ['rebalance', 'its own line'],
  ['scale', 'its own line'],
])('A %s that is stopped, and stopped twice more in %s, goes back all the way', async (command, again) => {
  const scene = await start({ spares: command === 'scale' ? 2 : 0 });
  const { cluster, source, third } = scene;
  const slots = Array.from({ length: 2700 }, (_, at) => 2 * at);
  for (const slot of slots) await cluster.ownersOf(slot)[0]?.call('SET', keyOf(slot, 100), 1);
  const owners = () => slots.map((slot) => cluster.ownersOf(slot)[0]?.address);
  const first = owners();
  const longer = {
    reshard: `--range 0-2999 --to ${third.address}`,
    rebalance: `--weight ${source.address}=0.4`,
  };
  const flags = ({ ...longer, scale: lines['scale']?.(scene) }[command] ?? '').split(' ');
  const line = [command, third.address, ...flags, '--rate=10', '--yes'];
  const later = again === 'resume' ? ['resume', third.address, '--yes'] : line;
  let stderr = '';
  for (const words of [line, later, later]) {
    const trib = startTrib(world(), words);
    void whenSent(source, /MIGRATE/, () => trib.kill('SIGINT'));
    ({ stderr } = await trib.exited);
  }
  expect(stderr.includes('into a replica'), stderr).toBe(command === 'scale');
  for (const [, ...words] of commandsAfter('Or go back', stderr))
    expect(await startTrib(world(), words).exited, stderr).toMatchObject({ code: 0 });
  await cluster.untilQuiet();
  expect(owners()).toEqual(first);
});

it('The way to continue comes first, also if no target has to save', async () => {
  const { source } = await start({ config: { save: '' } });
  for (let slot = 4; slot < 1000; slot++) await source.call('SET', keyOf(slot, 0), 1);
  const trib = startTrib(world(), [
    'reshard',
    source.address,
    '--range=0-999',
    '--to',
    '7001',
    '--rate=20',
    '--yes',
  ]);
  void whenSent(source, /MIGRATE/, () => trib.kill('SIGINT'));
  expect((await trib.exited).stderr).toMatch(/^(?!.*bgsave).*To continue.*Or leave the cluster.*Or go back/s);
});

it('Scattered slots go back by a plan', async () => {
  const { source, target, third, cluster } = await start();
  const slots = Array.from({ length: 200 }, (_, at) => 10 + 2 * at);
  for (const slot of slots) await source.call('SET', keyOf(slot, 0), 1);
  const trib = startTrib(world(), [
    'reshard',
    third.address,
    `--range=${slots}`,
    '--to',
    target.id,
    '--pipeline=1',
    '--rate=20',
    '--yes',
  ]);
  void whenSent(source, /MIGRATE/, () => trib.kill('SIGINT'));
  const back = commandsAfter('Or go back', (await trib.exited).stderr);
  expect(back.map((words) => words[1])).toEqual(['apply', 'resume']);
  for (const [, ...words] of back) expect(await startTrib(world(), words).exited).toMatchObject({ code: 0 });
  expect(slots.every((slot) => cluster.ownersOf(slot)[0] === source)).toBe(true);
});

it('A move that is killed by a second signal offers only resume, since slots can be open', async () => {
  const { move } = await start();
  const { text } = await move([], 2, async (trib) => {
    trib.kill('SIGINT');
    await world().sleep(1);
    trib.kill('SIGTERM');
  });
  expect(text).toMatch(/^(?!.*--forget).*trib resume/s);
});

it('The plan of resume lists no node that has joined', async () => {
  const scene = await start({ spares: 2 });
  for (let slot = 10; slot < 5461; slot += 2) await scene.source.call('SET', keyOf(slot, 0), 1);
  await scene.disturb(['scale', ...(lines['scale']?.(scene).split(' ') ?? [])], 1, async (trib) =>
    trib.kill('SIGINT'),
  );
  expect(await scene.run('resume', '--dry-run')).toEqual({
    code: 0,
    text: expect.stringMatching(/^(?!.*(join|a replica of)).*move slots/s),
  });
});

it('A log gets the progress every ten seconds, one line on the plan, and the verdict alone', async () => {
  const { source, run, target } = await start({ version: 'valkey-9.1' });
  const { text } = await run('reshard', '--range=0-3', '--to', target.id, '--rate=3', '--yes');
  expect(text.match(/^\[NOTE\].*/gm)).toEqual([
    expect.stringMatching(
      /The plan moves 80 keys .* in roughly 27 s\. Moves keys with MIGRATE, keeping copies here\./,
    ),
    ...Array(2).fill(expect.stringMatching(/\d+% done: \d of 4 slots, about \d+ s left\./)),
    '[NOTE] No sign of a loss.',
  ]);
  const back = ['--range=0-3', '--to', source.id];
  expect((await run('reshard', ...back, '--dry-run')).text).toContain('--no-durable is faster');
  expect((await run('reshard', ...back, '--verbose', '--yes')).text).toContain('Keys: 80 sent, 80 found');
});
