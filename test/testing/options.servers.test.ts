import { describe, it } from 'vitest';
import { allEngines, describeOn, on } from '../helpers/servers/engines.ts';
import { movesAndFailsOver } from './options.shared.ts';

describe('password and tls', () => {
  describeOn(allEngines, (engine) => {
    it('work in a cluster of processes', () => movesAndFailsOver({ processes: true, ...on(engine) }));
  });
});
