/** What the tests of selection.*test.ts share. */
import { expect } from 'vitest';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import type { Words } from './client.ts';
import type { Scene } from './scene.ts';

type AnyScene = Scene<{ stop(): Promise<void> }>;

export async function inDatabase({ sourceNodes }: AnyScene, db: number, ...commands: Words[]): Promise<void> {
  using connection = await RawConnection.open(sourceNodes[0]?.port ?? 0);
  const replies = await connection.pipeline([['SELECT', db], ...commands]);
  expect(replies.filter((reply) => reply instanceof Error)).toEqual([]);
}

export async function keysOn({ target }: AnyScene): Promise<string[]> {
  const lists = await Promise.all(target.masters.map((master) => master.call('KEYS', '*')));
  return lists.flat().map(String).sort();
}
