import { describe, expect, it } from 'vitest';
import { runsIn } from '../tiers/needs.ts';
import { parseEngines } from '../tiers/servers.ts';

describe('the tiers of the tests', () => {
  it.each([
    [[], 'bundled'],
    [['time'], 'servers'],
    [['redis-8.8', 'tmux'], 'servers'],
  ])('run a test with the tags %j only in %s', (tags, tier) => {
    expect((['bundled', 'servers'] as const).filter((one) => runsIn(one, tags))).toEqual([tier]);
  });

  it.each([
    ['redis-8.8', ['redis-8.8', 'tmux'], true],
    ['redis-8.8', ['redis-8.8', 'valkey-9'], false],
    ['redis-8.8', ['time'], false],
    ['bundled', ['time'], true],
    ['redis-7.0,valkey-9.1', ['redis-server', 'valkey-9'], true],
    ['all', ['redis-6.2'], true],
  ])('with TRIB_ENGINES=%s, select the tags %j: %s', (names, tags, isSelected) => {
    expect(runsIn('servers', tags, parseEngines(names))).toBe(isSelected);
  });

  it('refuse an unknown engine', () => {
    expect(() => parseEngines('redis-8.8,redis-5')).toThrow('unknown engine "redis-5"');
  });
});
