// Preloaded into trib, whose view of the network it changes: TRIB_TEST_ROUTES maps ports of loopback to other ones.
import net from 'node:net';

const routes = JSON.parse(process.env.TRIB_TEST_ROUTES ?? '{}');
const { connect } = net.Socket.prototype;

net.Socket.prototype.connect = function (...args) {
  const [options] = args.flat();
  if (routes[options.port] !== undefined) options.port = routes[options.port];
  return connect.apply(this, args);
};
