import { describe, expect, it } from 'vitest';
import { inTier, needs } from '../tiers/needs.ts';
import { knownServers, parseEngines, tagsFilterFor } from '../tiers/servers.ts';

describe('the tiers of the tests', () => {
  it('refuse a real server outside the server tier, and do not hide its test', () => {
    expect(needs('bundled')).toEqual({ tags: [] });
    expect(() => needs('bundled', 'redis-8.8')).toThrow('needs redis-8.8 belongs in a file named');
    expect(inTier(['bundled', 'redis-8.8'])).toEqual(['bundled', 'redis-8.8']);
  });

  const allBut = (...kept: string[]): string[] =>
    knownServers.filter((server) => !kept.includes(server)).map((server) => `!${server}`);

  it.each([
    ['redis-8.8', [...allBut('redis-8.8'), 'redis-8.8']],
    ['bundled', allBut()],
    ['redis-7.0,valkey-9.1', [...allBut('redis-server', 'valkey-9'), 'redis-server || valkey-9']],
    ['all', []],
  ])('select by tags with TRIB_ENGINES=%s', (names, filters) => {
    expect(tagsFilterFor(parseEngines(names))).toEqual(filters);
  });

  it('refuse an unknown engine', () => {
    expect(() => parseEngines('redis-8.8,redis-5')).toThrow('unknown engine "redis-5"');
  });
});
