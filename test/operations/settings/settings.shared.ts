/** What the tests of `trib config` and `trib acl` share. */
import { expect } from 'vitest';
import type { TribEvent } from '../../../src/index.ts';
import { type Ran, runToEnd } from '../../engine/scene.ts';

interface Server {
  call(...words: string[]): Promise<unknown>;
}

export function onAll(nodes: readonly Server[], ...words: string[]): Promise<string[]> {
  return Promise.all(nodes.map(async (node) => String(await node.call(...words))));
}

/** The distinct values of a setting. */
export async function valuesOf(nodes: readonly Server[], name: string): Promise<string[]> {
  return [...new Set(await onAll(nodes, 'CONFIG', 'GET', name))].map((text) => text.slice(name.length + 1));
}

/** `late` runs after the last preflight. `all` has every event and the error. */
export async function ended(events: AsyncIterable<TribEvent>, late?: () => unknown) {
  const ran = await runToEnd(events, ({ type }) => type === 'plan-saved' && late?.());
  return { ...ran, all: `${JSON.stringify(ran.events)} ${ran.text}` };
}

export function expectEnd(ran: Ran, code: number, text: string): void {
  expect(ran).toMatchObject({ code, text: expect.stringContaining(text) });
}

export const savePlan = async (): Promise<string> => 'nowhere';

export const loginWith = (password: string, username?: string) => ({ credentials: { username, password } });
