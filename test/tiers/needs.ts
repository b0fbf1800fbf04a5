/** Tags tests with what they need beside Node.js, and decides from the tags in which tier a test runs. */
import { knownServers, type TestEngine } from './servers.ts';

export type Tier = 'unit' | 'bundled' | 'servers';

/** "time" marks a test that is slow, or that depends on timing. */
const otherNeeds = [
  'redis-cli',
  'redis-py',
  'openssl',
  'tmux',
  'bash',
  'zsh',
  'fish',
  'awk',
  'ps',
  'mount',
  'time',
] as const;
export const allNeeds = [...knownServers, ...otherNeeds];
export type Need = TestEngine | (typeof otherNeeds)[number];

/**
 * Returns options for `it` or `describe` that move their tests to `npm run test:servers`. "bundled" does not, so that
 * a test can pass its engines whatever they are.
 */
export function needs(...what: readonly Need[]): { tags: string[] } {
  return { tags: what.filter((need) => need !== 'bundled') };
}

/** With `selected`, the server tier has the tests that use only these engines. */
export function runsIn(tier: Tier, tags: readonly string[], selected?: readonly TestEngine[]): boolean {
  if (tier !== 'servers') return tags.length === 0;
  if (tags.length === 0) return false;
  if (selected === undefined) return true;
  const servers = knownServers.filter((server) => tags.includes(server));
  return servers.length === 0 ? selected.includes('bundled') : servers.every((one) => selected.includes(one));
}
