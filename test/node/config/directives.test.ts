import { expect, it } from 'vitest';
import { ConfigStore } from '../../../src/node/config/store.ts';

it('CONFIG GET with a pattern leaves out what tools cannot set again and do not know', () => {
  const store = new ConfigStore();
  const listed = store.matching(['*']).map(([name]) => name);
  expect(listed).toContain('server_cpulist');
  for (const name of ['compatibility', 'mptcp', 'server-cpulist']) {
    expect(listed).not.toContain(name);
    expect(store.matching([name]).map(([found]) => found)).toEqual([name]);
  }
});
