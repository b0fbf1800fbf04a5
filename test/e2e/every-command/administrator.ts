/** Lets the rows of the table run as the administrator of docs/rights.md. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { RealServer } from '../../helpers/servers/engines.ts';
import type { Site } from './site.ts';

const page = readFileSync(join(import.meta.dirname, '../../../docs/rights.md'), 'utf8');
const definition = /^ACL SETUSER administrator .*/m.exec(page)?.[0].split(' ') ?? [];

/** The releases on which the table runs as that user, each with the rule that the page adds for it. */
export const furtherRules: Partial<Record<RealServer, string>> = {
  'redis-8.8': '+hotkeys',
  'valkey-9': '+commandlog|get',
};

export async function addAdministrator(site: Site, rule: string): Promise<void> {
  expect(page).toContain(`\`${rule}\``);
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
  site.hasAdministrator = true;
}

/** Adds the login to the command line of a row. */
export function asAdministrator(name: string, words: readonly string[]) {
  const [command = '', ...rest] = words;
  // The page gives `acl` rights of its own.
  if (command === 'acl') return { words, env: {} };
  const hasSource = ['import', 'sync', 'verify'].includes(command) && !name.includes('backup');
  const login = ['--user=administrator', '--pass=PASSWORD'];
  return hasSource
    ? {
        words: [command, ...login, '--from-user=administrator', ...rest],
        env: { TRIB_FROM_AUTH: 'PASSWORD' },
      }
    : { words: [command, ...login, ...rest], env: {} };
}
