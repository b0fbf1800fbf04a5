import { prepareNodeProcess, type StartedNode } from '../../../src/local/process.ts';

/** Like `prepareNodeProcess`, and runs the node. */
export function startNodeProcess(command: readonly string[], dir: string): StartedNode {
  const node = prepareNodeProcess(command, dir);
  node.run();
  return node;
}
