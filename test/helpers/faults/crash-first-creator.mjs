/**
 * Kills one of several trib processes: the first that has sent CRASH_AFTER of the commands that create a cluster. It
 * leaves the file CRASH_MARK, so that the others live. Load it with --import.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { Socket } from 'node:net';

const { CRASH_AFTER, CRASH_MARK } = process.env;
const { write } = Socket.prototype;
const change = /^\*\d+\r\n\$7\r\nCLUSTER\r\n\$\d+\r\n(?:ADDSLOTS|SET-CONFIG-EPOCH|MEET|REPLICATE)\r\n/;
let count = 0;

Socket.prototype.write = function (...words) {
  const result = write.apply(this, words);
  if (change.test(String(words[0])) && ++count === Number(CRASH_AFTER) && !existsSync(CRASH_MARK)) {
    writeFileSync(CRASH_MARK, '');
    process.kill(process.pid, 'SIGKILL');
  }
  return result;
};
