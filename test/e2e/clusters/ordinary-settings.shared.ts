/** What the tests of ordinary-settings.servers.test.ts and warnings.servers.test.ts share. */
import { expect, onTestFinished } from 'vitest';
import type { TestNode } from '../../../src/testing/index.ts';
import { Scene } from '../../engine/scene.ts';
import { trib } from '../../helpers/programs/run.ts';
import type { LiveCluster } from '../../helpers/servers/clusters.ts';
import type { TestEngine } from '../../helpers/servers/engines.ts';

export async function ending(starting: Promise<LiveCluster>): Promise<LiveCluster> {
  const live = await starting;
  onTestFinished(() => live.stop());
  return live;
}

export async function succeed(line: string): Promise<string> {
  const { code, stdout, stderr } = await trib([...line.split(' '), '--yes']);
  expect(code, `${line}\n${stdout.slice(-800)}${stderr}`).toBe(0);
  return stdout;
}

/** {06S} is slot 0. */
export const fill = (node: TestNode | undefined): Promise<unknown> | undefined =>
  node?.send(Array.from({ length: 100 }, (_, index) => ['SET', `{06S}${index}`, 'value']));
export const asOperator = { credentials: { username: 'ops', password: 'secret' } };
export const sceneFor = async (
  engine: TestEngine,
  way: 'auto' | 'migrate',
  rules: readonly string[],
): Promise<Scene> => {
  const scene = await Scene.start({ engine, command: 'reshard', way, keys: 100 }, onTestFinished);
  for (const node of scene.servers) await node.call('ACL', 'SETUSER', 'ops', 'on', '>secret', '~*', ...rules);
  return scene;
};
