/**
 * Parses the replies to CLUSTER NODES of all nodes of a cluster. 1000 nodes send 150 MB, but a line about a node is the
 * same in most of them, apart from ping times and the flag "myself". Such lines are compared as bytes and parsed once.
 */
import { type NodeLine, parseNodeLine, parseNodes } from './nodes.ts';

export interface ParsedNodes {
  readonly lines: readonly NodeLine[];
  /** The same object for all replies that differ only in their order, in ping times and in which node is "myself". */
  readonly kind: object;
}

const LINE_FEED = 10;
const SPACE = 32;
/** Lines are found and compared this many bytes at a time. */
const WORD = 8;

/** The first reply, with which the others are compared. */
interface Reference {
  readonly bytes: DataView;
  readonly lines: readonly NodeLine[];
  readonly indexById: ReadonlyMap<string, number>;
  /** By `hashAt` of their start. Of lines with the same hash only one is listed; the others are parsed each time. */
  readonly places: ReadonlyMap<number, Places>;
}

/** Where a line begins, its ping times begin and end, and it ends. */
interface Places {
  readonly index: number;
  readonly start: number;
  readonly pings: number;
  readonly rest: number;
  readonly end: number;
}

export class NodesParser {
  #reference: Reference | undefined;
  /** By the differences from the reference. */
  readonly #kinds = new Map<string, object>();

  /** Throws NodesTextError. */
  parse(reply: Buffer): ParsedNodes {
    if (this.#reference === undefined) {
      const lines = parseNodes(reply.toString());
      this.#reference = referenceOf(reply, lines);
      return { lines, kind: this.#kindOf('') };
    }
    return this.#compare(reply, this.#reference);
  }

  #compare(reply: Buffer, reference: Reference): ParsedNodes {
    const known: (NodeLine | undefined)[] = new Array(reference.lines.length).fill(undefined);
    const differing: NodeLine[] = [];
    for (const text of takeSameLines(reply, reference, known)) {
      const line = parseNodeLine(text);
      const index = reference.indexById.get(line.id);
      if (index !== undefined && contentOf(line) === contentOf(reference.lines[index] as NodeLine))
        known[index] = line;
      else differing.push(line);
    }
    if (differing.length === 0 && !known.includes(undefined))
      return { lines: known as NodeLine[], kind: this.#kindOf('') };
    const missing = reference.lines.filter((_, index) => known[index] === undefined);
    differing.sort((a, b) => (a.id < b.id ? -1 : 1));
    const differences = [...missing.map(({ id }) => id), ...differing.map(contentOf)].join('\n');
    return {
      lines: [...known.filter((line) => line !== undefined), ...differing],
      kind: this.#kindOf(differences),
    };
  }

  #kindOf(differences: string): object {
    return this.#kinds.getOrInsertComputed(differences, () => ({}));
  }
}

function referenceOf(reply: Buffer, lines: readonly NodeLine[]): Reference {
  const bytes = viewOf(reply);
  const places = new Map<number, Places>();
  for (let start = 0, index = 0; index < lines.length;) {
    const end = endOfLine(reply, start);
    if (reply.toString('latin1', start, end).trim() !== '') {
      let pings = start;
      for (let field = 0; field < 4; field++) pings = reply.indexOf(SPACE, pings) + 1;
      // A line without its line feed would equal the start of a longer one.
      if (reply[end - 1] === LINE_FEED)
        places.set(hashAt(bytes, start), { index, start, pings, rest: endOfPings(reply, pings), end });
      index++;
    }
    start = end;
  }
  return { bytes, lines, places, indexById: new Map(lines.map(({ id }, index) => [id, index])) };
}

/** Puts the lines of the reference that the reply repeats into `known`, and returns the other lines of the reply. */
function takeSameLines(reply: Buffer, reference: Reference, known: (NodeLine | undefined)[]): string[] {
  const bytes = viewOf(reply);
  const others: string[] = [];
  for (let at = 0, end = 0; at < reply.length; at = end) {
    const places = at + WORD <= reply.length ? reference.places.get(hashAt(bytes, at)) : undefined;
    if (places !== undefined) {
      const restAt = endOfPings(reply, at + places.pings - places.start);
      end = restAt + places.end - places.rest;
      if (
        end <= reply.length &&
        isSame(bytes, at, reference.bytes, places.start, places.pings) &&
        isSame(bytes, restAt, reference.bytes, places.rest, places.end)
      ) {
        known[places.index] = reference.lines[places.index];
        continue;
      }
    }
    end = endOfLine(reply, at);
    const text = reply.toString('utf8', at, end).trim();
    if (text !== '') others.push(text);
  }
  return others;
}

function viewOf(reply: Buffer): DataView {
  return new DataView(reply.buffer, reply.byteOffset, reply.length);
}

/** Hashes the first word of a node ID. */
function hashAt(bytes: DataView, at: number): number {
  return Math.imul(bytes.getInt32(at, true), 0x01000193) ^ bytes.getInt32(at + 4, true);
}

function endOfLine(reply: Buffer, at: number): number {
  const feed = reply.indexOf(LINE_FEED, at);
  return feed < 0 ? reply.length : feed + 1;
}

/** `at`: where the two ping times begin. */
function endOfPings(reply: Buffer, at: number): number {
  let place = at;
  for (let spaces = 0; spaces < 2 && place < reply.length; place++) if (reply[place] === SPACE) spaces++;
  return place;
}

/**
 * Compares at least one word of text; the last word may overlap the one before. A call of Buffer.compare costs more
 * than that. Words of text are equal as doubles only if their bytes are.
 */
function isSame(bytes: DataView, at: number, other: DataView, from: number, to: number): boolean {
  const shift = at - from;
  const last = to - WORD;
  for (let place = from; place < last; place += WORD)
    if (bytes.getFloat64(place + shift, true) !== other.getFloat64(place, true)) return false;
  return bytes.getFloat64(last + shift, true) === other.getFloat64(last, true);
}

/** Without ping times and "myself". */
function contentOf(line: NodeLine): string {
  const flags = line.flags.filter((flag) => flag !== 'myself');
  return JSON.stringify({ ...line, flags, pingSentMs: 0, pongReceivedMs: 0 });
}
