import { describe, expect, it } from 'vitest';
import { NodesParser } from '../../../src/protocol/text/many-nodes.ts';
import { formatNodeLine, type NodeLine, parseNodes } from '../../../src/protocol/text/nodes.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';

/** Pairs of them begin alike. */
const ids = Array.from({ length: 6 }, (_, index) => String(index >> 1).repeat(39) + index);

const line = (id: string): fc.Arbitrary<NodeLine> =>
  fc.record({
    id: fc.constant(id),
    ip: fc.constantFrom('127.0.0.1', '127.0.0.10', ''),
    port: fc.constantFrom(7000, 7001),
    busPort: fc.constant(17000),
    hostname: fc.constantFrom('', 'a.example'),
    flags: fc.constantFrom(['master'], ['slave'], ['master', 'fail']),
    masterId: fc.constantFrom(undefined, ids[0]),
    pingSentMs: fc.constant(0),
    pongReceivedMs: fc.nat(),
    configEpoch: fc.nat(3),
    linkState: fc.constantFrom('connected', 'disconnected'),
    slots: fc.constantFrom([], [{ first: 0, last: 9 }], [{ first: 0, last: 99 }]),
    migrating: fc.constant([]),
    importing: fc.constant([]),
  });

/** Some nodes of the cluster, and which of them sends the reply. */
const reply = fc
  .tuple(fc.shuffledSubarray(ids, { minLength: 1 }), fc.nat())
  .chain(([known, own]) =>
    fc
      .tuple(...known.map(line))
      .map((lines) =>
        lines.map((one, at) =>
          at === own % known.length ? { ...one, flags: ['myself', ...one.flags] } : one,
        ),
      ),
  );

const textOf = (lines: readonly NodeLine[]): string =>
  lines.map((one) => `${formatNodeLine(one)}\n`).join('');
const inOrder = (lines: readonly NodeLine[]): NodeLine[] => lines.toSorted((a, b) => (a.id < b.id ? -1 : 1));
/** What views of one kind have in common. */
const common = (lines: readonly NodeLine[]): unknown =>
  inOrder(lines).map((one) => ({
    ...one,
    flags: one.flags.filter((flag) => flag !== 'myself'),
    pingSentMs: 0,
    pongReceivedMs: 0,
  }));

describe('the replies of many nodes', () => {
  it('are parsed like single ones, except for ping times', async () => {
    await forAll([fc.array(reply, { minLength: 1, maxLength: 6 })], (replies) => {
      const parser = new NodesParser();
      const parsed = replies.map((lines) => parser.parse(Buffer.from(textOf(lines))));
      for (const [index, { lines, kind }] of parsed.entries()) {
        const alone = inOrder(parseNodes(textOf(replies[index] ?? [])));
        const withoutPings = alone.map((one) => ({ ...one, pongReceivedMs: expect.any(Number) }));
        expect(inOrder(lines)).toEqual(withoutPings);
        for (const other of parsed) {
          const isSame = JSON.stringify(common(other.lines)) === JSON.stringify(common(lines));
          expect(other.kind === kind).toBe(isSame);
          if (isSame) expect(other.lines.map(({ id }) => id)).toEqual(lines.map(({ id }) => id));
        }
      }
    });
  });

  it('differ if any digit outside the ping times does', () => {
    const start = `${'1'.repeat(40)} 111.11.1.1:1111@11111 slave ${'1'.repeat(40)}`;
    const text = `${start} 0 0 111 connected 11-1111 11111\n`;
    const parser = new NodesParser();
    const { kind } = parser.parse(Buffer.from(text));
    expect(parser.parse(Buffer.from(text.replace(' 0 0 ', ' 5 1234 '))).kind).toBe(kind);
    for (const { index } of text.matchAll(/1/g)) {
      const changed = `${text.slice(0, index)}0${text.slice(index + 1)}`;
      expect(parser.parse(Buffer.from(changed)).lines).toEqual(parseNodes(changed));
    }
  });

  it.each(['nonsense', `${'a'.repeat(40)} 127.0.0.1:7000`])('rejects %j after a good reply', (text) => {
    const parser = new NodesParser();
    parser.parse(Buffer.from(`${'a'.repeat(40)} 127.0.0.1:7000@17000 myself,master - 0 0 1 connected\n`));
    expect(() => parser.parse(Buffer.from(text))).toThrow('not a line of CLUSTER NODES');
  });
});
