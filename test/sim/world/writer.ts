/** Stands in for the process to which a node pipes the file of a BGSAVE or BGREWRITEAOF (src/node/persistence/writer-process.ts). */
import { EventEmitter } from 'node:events';
import { statSync, writeFileSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import { writerProgram } from '../../../src/node/persistence/writer-process.ts';

export function spawnWriter(
  _command: string,
  [, program, prefix, suffix, target]: readonly string[],
): EventEmitter {
  if (program !== writerProgram) throw new Error('Simulated code cannot start a process.');
  const [stdin, confirmation, pid] = [new PassThrough(), new PassThrough(), process.pid];
  const pieces: Buffer[] = [];
  const child = new EventEmitter();
  stdin.on('data', (piece) => pieces.push(piece));
  confirmation.on('data', () => {
    const file = target || `${prefix}${pid}${suffix}`;
    const isBlocked = statSync(file, { throwIfNoEntry: false })?.isDirectory() === true;
    if (!isBlocked) writeFileSync(file, Buffer.concat(pieces));
    child.emit('close', Number(isBlocked), null);
  });
  const kill = (signal: string): void => {
    stdin.destroy();
    setImmediate(() => child.emit('close', null, signal));
  };
  return Object.assign(child, { pid, stdin, stdio: [stdin, null, null, confirmation], kill });
}
