/** SHUTDOWN FAILOVER: a replica takes over from a master that stops, long before the node timeout. */
import { it } from 'vitest';
import { describeOn } from '../../../helpers/servers/engines.ts';
import { expectHandover, useSetUp } from './shutdown-failover.shared.ts';

useSetUp();

describeOn(['valkey-9'], (server) => {
  it('from a bundled node', () => expectHandover('bundled-process', server));
  it('to a bundled node', () => expectHandover(server, 'bundled'));
});
