import { describe, it } from 'vitest';
import { byDefault, describeOn, on } from '../helpers/servers/engines.ts';
import { movesAndFailsOver } from './options.shared.ts';

describe('password and tls', () => {
  describeOn(byDefault('bundled', 'redis-server', 'valkey-9'), (engine) => {
    it('work in a cluster of processes', () => movesAndFailsOver({ processes: true, ...on(engine) }));
  });
});
