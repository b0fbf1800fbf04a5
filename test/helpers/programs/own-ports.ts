/**
 * Gives each worker of vitest its own share of the random ports. Otherwise a test can start a server on the port of one
 * that another test has killed, whose clients and replicas then reach the wrong cluster.
 */
import { randomPorts } from '../../../src/core/ports.ts';
import { systemRandom } from '../../../src/core/random.ts';
import { portShares as shares } from '../../tiers/workers.ts';

const own = Number(process.env['VITEST_POOL_ID']) % shares;
/** Tests that run concurrently in one worker must not draw the same port either, so all of its ports come in turn. */
const stride = 37 * shares;
let port = shares * Math.floor((Math.random() * randomPorts.count) / shares) + own;

systemRandom.below = (limit) => {
  if (limit !== randomPorts.count) return Math.floor(Math.random() * limit);
  port = (port + stride) % limit;
  return port;
};
