/** What a plan, a question and an ending look like on a terminal of 80 columns. */
import { expect, it, onTestFinished } from 'vitest';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import { expectDone } from '../../helpers/programs/run.ts';
import { openTerminal } from '../../helpers/programs/terminal.ts';
import { needs, type RealServer } from '../../helpers/servers/engines.ts';
import { startServers } from '../../helpers/servers/servers.ts';
import { textAt } from '../../operations/unfit-servers.shared.ts';

/** Two masters and two empty servers. The key "b" is in slot 3300, on the first. */
async function start(engine: RealServer) {
  const servers = await startServers([engine, engine, engine, engine], { directives: [['save', '3600 1']] });
  const terminal = await openTerminal({ columns: 80 });
  onTestFinished(async () => {
    await terminal.close();
    await servers[Symbol.asyncDispose]();
  });
  const [a = '', b = '', c = '', d = ''] = servers.addresses;
  await expectDone('create', a, b, '--allow-few-masters', '--yes');
  await textAt(a, 'SET', 'b', 'one\u202etwo');
  return { terminal, a, b, c, d };
}

const unwrapped = (screen: string): string => screen.replace(/\s+/g, ' ');

it.each([
  ['redis-7.4', false],
  ['valkey-9', true],
] as const)(
  'The plan on %s says in one line how keys move, and the ending is the verdict alone',
  needs('redis-7.4', 'valkey-9'),
  async (engine, hasAtomic) => {
    const { terminal, a, b } = await start(engine);
    const screen = await terminal.run(`trib reshard ${a} --range 3300 --to ${b} --yes`);
    expect(screen.match(/^.*MIGRATE.*$/gm)).toHaveLength(1);
    expect(screen.includes('--no-durable')).toBe(hasAtomic);
    expect(screen).toMatch(/✔ Moved 1 slot with 1 key in [^\n]*$/);
  },
);

it(
  'The question for the setup follows its reason, and names each thing once',
  needs('redis-7.4'),
  async () => {
    const { terminal, a, b, c, d } = await start('redis-7.4');
    for (const node of [a, b]) await textAt(node, 'ACL', 'SETUSER', 'app', 'on', '>secret');
    await terminal.start(`trib scale ${a} --add ${c},${d}`);
    const screen = (await terminal.see('(y/N)')).split('\n').slice(1).join('\n');
    expect(unwrapped(screen)).toMatch(
      /differ from the cluster in the user app, .*\? Do you want to copy that/,
    );
    for (const word of [c, d, 'user app']) expect(screen.split(word)).toHaveLength(2);
  },
);

it('call escapes a character that would reverse the line', needs('redis-7.4'), async () => {
  const { terminal, a } = await start('redis-7.4');
  const screen = await terminal.run(`trib call ${a} get b`);
  expect(screen).toContain('one\\u202etwo');
});

it('After Ctrl-C, the ending offers three commands', needs('redis-7.4'), async () => {
  const { terminal, a, b } = await start('redis-7.4');
  for (const tag of slotTags().slice(3290, 3400)) await textAt(a, 'SET', `{${tag}}`, '1');
  await terminal.start(`trib reshard ${a} --range 3290-3400 --to ${b} --rate 10 --yes`);
  await terminal.see(/ [1-9]\d*\/111 keys/);
  await terminal.press('C-c');
  const screen = await terminal.ended();
  expect(unwrapped(screen)).toMatch(
    /trib resume .*trib resume .*--forget.*trib reshard .*--range 3290-[\d,-]+ --to/,
  );
});
