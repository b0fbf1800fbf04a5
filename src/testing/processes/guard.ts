/**
 * Program that a test process starts beside its cluster, and tells the nodes, one JSON object per line. Its standard
 * input ends with the test process, even by SIGKILL; it then kills the nodes, paused ones too, and removes their folder.
 */

import { text } from 'node:stream/consumers';
import { systemClock } from '../../core/clock.ts';
import { removeFolder } from '../../core/platform/files.ts';
import { killProcesses, type NodeProcess } from '../../local/process.ts';

async function guard(dir: string): Promise<void> {
  const lines = (await text(process.stdin)).split('\n').filter((line) => line !== '');
  await killProcesses(
    lines.map((line): NodeProcess => JSON.parse(line)),
    systemClock,
  );
  removeFolder(dir);
}

void guard(process.argv[2] ?? '');
