// Uses a cluster under the fake timers of node:test, which are on from the moment that the argument names.
import { mock } from 'node:test';

const reach = (moment) => moment === process.argv[2] && mock.timers.enable();

reach('the import');
const { startCluster } = await import('../../dist/testing.js');
reach('the start');
const cluster = await startCluster({ masters: 1, replicas: 1 });
reach('the commands');
const node = cluster.masterOf('k');
await node.call('SET', 'k', 'v', 'PX', 10);
await node.call('BLPOP', 'list', 0.05);
console.log(await node.call('GET', 'k'), await node.call('WAIT', 1, 0));
await cluster.stop();
