import type { Socket } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { NodeClient } from '../../src/client/node-client.ts';
import { defaultClientOptions } from '../../src/client/options.ts';
import { readSnapshot } from '../../src/client/snapshot.ts';
import { systemClock } from '../../src/core/clock.ts';
import { fc, forAll } from '../helpers/data/for-all.ts';
import { type ScriptedServer, scriptedServer } from '../helpers/fakes/scripted-server.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

const mark = 'abcdefghij'.repeat(4);
const seed = 20_251_126;

let server: ScriptedServer | undefined;
afterEach(async () => {
  await server?.stop();
  server = undefined;
});

/** Receives a snapshot from a server that replies to SYNC with these pieces, each in its own write. */
async function received(
  pieces: readonly string[],
  after: 'end' | 'stay' = 'stay',
  options: { silenceMs?: number; signal?: AbortSignal } = {},
): Promise<string> {
  server ??= await scriptedServer((words, socket) => {
    if (words[0] !== 'SYNC') return '+OK\r\n';
    void writeAll(socket, current.pieces).then(() => current.after === 'end' && socket.end());
    return undefined;
  });
  current = { pieces, after };
  const client = new NodeClient(server.address, defaultClientOptions, systemClock);
  const snapshot = await readSnapshot(client, { clock: systemClock, silenceMs: 5000, ...options });
  const chunks: Buffer[] = [];
  try {
    for await (const piece of snapshot.pieces) chunks.push(Buffer.from(piece));
  } finally {
    snapshot.close();
  }
  return Buffer.concat(chunks).toString('latin1');
}

let current: { pieces: readonly string[]; after: 'end' | 'stay' } = { pieces: [], after: 'stay' };

async function writeAll(socket: Socket, pieces: readonly string[]): Promise<void> {
  for (const piece of pieces) {
    if (socket.destroyed) return;
    await new Promise((resolve) => socket.write(piece, 'latin1', resolve));
    await new Promise((resolve) => setImmediate(resolve));
  }
}

const inPieces = (text: string, cuts: readonly number[]): string[] => {
  const places = [...new Set(cuts.map((cut) => cut % (text.length + 1)))].sort((a, b) => a - b);
  return [0, ...places].map((start, index) => text.slice(start, [...places, text.length][index]));
};

describe('readSnapshot', () => {
  it('announces a version for which no Valkey falls back to an older format', async () => {
    await received(['$3\r\nRDB']);
    expect(server?.requests).toContain('REPLCONF version 255.255.255');
  });

  it.each(['sized', 'marked'] as const)('receives a complete snapshot in any chunks: %s', async (form) => {
    await forAll(
      [fc.string({ unit: 'binary-ascii', maxLength: 300 }), fc.array(fc.nat(), { maxLength: 12 })],
      { seed, numRuns: 40 },
      async (body, cuts) => {
        const framed =
          form === 'sized' ? `\n\n$${body.length}\r\n${body}` : `\n$EOF:${mark}\r\n${body}${mark}`;
        expect(await received(inPieces(framed, cuts))).toBe(body);
      },
    );
  });

  it('accepts data that resembles the end mark', async () => {
    const body = `${mark.slice(0, 39)}x${mark.slice(1)}y`;
    expect(await received([`$EOF:${mark}\r\n${body}${mark}`])).toBe(body);
  });

  it.each([0, 1, 39])('ignores newlines after an end mark that is split at byte %i', async (at) => {
    const pieces = [`$EOF:${mark}\r\nabc\n\n${mark.slice(0, at)}`, mark.slice(at) + '\n'.repeat(50)];
    expect(await received(pieces)).toBe('abc\n\n');
  });

  it('ignores data after the snapshot', async () => {
    expect(await received(['$3\r\nabc*1\r\n$4\r\nPING\r\n'])).toBe('abc');
  });

  it.each<[string, string[], string]>([
    [
      'refused',
      ["-NOMASTERLINK Can't SYNC while not connected with my master\r\n"],
      'did not send a snapshot: NOMASTERLINK',
    ],
    ['forbidden', ['-NOPERM this user has no permissions\r\n'], 'did not send a snapshot: NOPERM'],
    ['something else', ['x'.repeat(5000)], 'did not reply with a snapshot'],
    ['truncated, with a size', ['$10\r\nabc'], 'before the snapshot was complete'],
    [
      'truncated, with an end mark',
      [`$EOF:${mark}\r\nabc${mark.slice(0, 30)}`],
      'before the snapshot was complete',
    ],
  ])('reports a snapshot that is %s', async (_, pieces, message) => {
    await expect(received(pieces, 'end')).rejects.toThrow(message);
  });

  it('times out if the node stops sending', async () => {
    await expect(received(['$10\r\nabc'], 'stay', { silenceMs: 50 })).rejects.toThrow('no data for 50 ms');
  });

  it('stops when the signal is aborted', async () => {
    const ended = new AbortController();
    setTimeout(() => ended.abort(), 30);
    await expect(received(['$10\r\nabc'], 'stay', { signal: ended.signal })).rejects.toThrow('ended');
  });
});
