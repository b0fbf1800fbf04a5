/**
 * Kills trib after a given number of commands. Load it with --import. It counts the commands on all connections and,
 * after command CRASH_AFTER, even in the middle of a pipeline, sends SIGKILL to the process. No further bytes are
 * sent. On a normal exit, it writes the number of commands to the file CRASH_COUNT. With CRASH_FROM, a regular
 * expression, counting begins at the first write that matches it.
 */
import { writeFileSync } from 'node:fs';
import { Socket } from 'node:net';

const limit = Number(process.env.CRASH_AFTER ?? Number.POSITIVE_INFINITY);
const { write } = Socket.prototype;
let count = 0;
let awaited = process.env.CRASH_FROM === undefined ? undefined : new RegExp(process.env.CRASH_FROM);

Socket.prototype.write = function (...words) {
  const [bytes] = words;
  // Standard output can also be a socket, but has no remote port.
  if (this.remotePort === undefined || !Buffer.isBuffer(bytes)) return write.apply(this, words);
  if (awaited?.test(bytes.latin1Slice()) === false) return write.apply(this, words);
  awaited = undefined;
  if (count >= limit) return true;
  const ends = endsOf(bytes);
  if (count + ends.length < limit) {
    count += ends.length;
    return write.apply(this, words);
  }
  const end = ends[limit - count - 1];
  count = limit;
  return write.call(this, bytes.subarray(0, end), () => process.kill(process.pid, 'SIGKILL'));
};

process.once('exit', () => {
  if (process.env.CRASH_COUNT !== undefined) writeFileSync(process.env.CRASH_COUNT, String(count));
});

/** Returns the end offset of each command in the encoded requests. */
function endsOf(bytes) {
  const ends = [];
  for (let at = 0; at < bytes.length;) {
    let args;
    [args, at] = numberAt(bytes, at);
    for (; args > 0; args--) {
      let size;
      [size, at] = numberAt(bytes, at);
      at += size + 2;
    }
    ends.push(at);
  }
  return ends;
}

/** Returns the number after "*" or "$", and the offset of the next line. */
function numberAt(bytes, at) {
  const end = bytes.indexOf('\r\n', at, 'latin1');
  return [Number(bytes.latin1Slice(at + 1, end)), end + 2];
}
