/** SETSLOT reaches the replicas, so that open slots survive a failover. */
import { it } from 'vitest';
import { describeOn } from '../../../helpers/servers/engines.ts';
import { followsAsNewReplica } from './followed-slots.shared.ts';

describeOn(['valkey-9'], (server) => {
  it('as master gives a new replica its open slots', () => followsAsNewReplica(server, 'bundled'));
  it('as new replica gets the open slots of its master', () => followsAsNewReplica('bundled', server));
});
