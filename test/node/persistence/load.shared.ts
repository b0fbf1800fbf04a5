/** What the tests of loading files share. */
import { expect } from 'vitest';
import { NodeStartError, startNode } from '../../../src/node/node.ts';

/** Returns the log and the error of a start that must fail. */
export async function refusedStart(dir: string, ...directives: string[]) {
  const lines: string[] = [];
  const argv = ['--dir', dir, '--bind', '127.0.0.1', ...directives];
  const failure = await startNode({ anyPort: true, argv, log: (line) => lines.push(line) }).then(
    (node) => node.close(),
    (reason: unknown) => reason,
  );
  expect(failure).toBeInstanceOf(NodeStartError);
  const [log, { message }] = [lines.join(''), failure as Error];
  expect(lines.at(-1)).toContain(message);
  expect(log).not.toContain('Ready to accept');
  return { log, message };
}
