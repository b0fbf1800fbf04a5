/** Runs the table of commands as the administrator of docs/rights.md. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { commandOf, type Row, runRow } from '../e2e/every-command/row.ts';
import { Site } from '../e2e/every-command/site.ts';
import { table } from '../e2e/every-command/table.ts';
import { needs, titleOf } from '../helpers/servers/engines.ts';

const page = readFileSync(join(import.meta.dirname, '../../docs/rights.md'), 'utf8');
const definition = /^ACL SETUSER administrator .*/m.exec(page)?.[0].split(' ') ?? [];

function asAdministrator(row: Row): Row {
  const use: Row['use'] = async (site) => {
    const { words, afterSuccess } = await row.use(site);
    const [command = '', ...rest] = words;
    const hasSource = ['import', 'sync', 'verify'].includes(command) && !row.name.includes('backup');
    const login = [
      '--user=administrator',
      '--pass=PASSWORD',
      ...(hasSource ? ['--from-user=administrator'] : []),
    ];
    vi.stubEnv('TRIB_FROM_AUTH', hasSource ? 'PASSWORD' : undefined);
    return { words: [command, ...login, ...rest], afterSuccess };
  };
  return { ...row, use };
}

for (const [engine, rule] of [
  ['redis-8.8', '+hotkeys'],
  ['valkey-9', '+commandlog|get'],
] as const) {
  const options = { ...needs(engine), timeout: 600_000 };
  it(`The documented user runs every command on ${titleOf(engine)}`, options, async ({ onTestFinished }) => {
    expect(page).toContain(`\`${rule}\``);
    onTestFinished(() => void vi.unstubAllEnvs());
    const site = await Site.start(engine, onTestFinished);
    await site.source.client.call(...definition, rule);
    for (const node of site.live.nodes) {
      await node.call(...definition, rule);
      // These nodes have no file that would keep the user.
      const restart = node.restart.bind(node);
      node.restart = async () => {
        await restart();
        await node.call(...definition, rule);
      };
    }
    let keys = await site.keys();
    // The page gives `acl` rights of its own.
    for (const row of table.filter((each) => commandOf(each) !== 'acl'))
      keys = await runRow(site, asAdministrator(row), keys).catch((cause) => {
        throw new Error(`The row "${row.name}" has failed: ${cause}`, { cause });
      });
  });
}
