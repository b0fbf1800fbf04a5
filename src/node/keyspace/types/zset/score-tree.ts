/**
 * B-tree of sorted set entries, ordered by score, then by the bytes of the member. Branches count the entries below
 * them, which gives ranks in logarithmic time.
 * Source: the role of Redis t_zset.c's skiplist.
 */

/** An entry of the tree. Its score must not change while it is in the tree. */
export interface Scored {
  readonly key: string;
  readonly score: number;
}

/**
 * Tests whether an entry with this score and member is before a position: true for all entries
 * before it, false for the rest.
 */
export type IsBefore = (score: number, member: string) => boolean;

/** Maximum number of entries in a leaf and of children in a branch. */
const NODE_SIZE = 64;
/** Size of the nodes when a tree is built from many entries. */
const FILLED_SIZE = 48;
/** A node with fewer items is merged with a neighbour, if they fit into one. */
const SMALL_NODE = NODE_SIZE / 4;

function comesBefore(a: Scored, score: number, member: string): boolean {
  return a.score < score || (a.score === score && a.key < member);
}

class Leaf<E extends Scored> {
  readonly entries: E[];

  constructor(entries: E[]) {
    this.entries = entries;
  }

  get count(): number {
    return this.entries.length;
  }

  get fill(): number {
    return this.entries.length;
  }

  get first(): E {
    return this.entries[0] as E;
  }

  /** Index of the first entry that is not before this score and member. */
  #placeOf(score: number, member: string): number {
    const { entries } = this;
    let low = 0;
    let high = entries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (comesBefore(entries[middle] as E, score, member)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** If the leaf is too large, returns its right half as a new leaf. */
  insert(entry: E): Leaf<E> | undefined {
    const { entries } = this;
    const place = this.#placeOf(entry.score, entry.key);
    entries.push(entry);
    for (let at = entries.length - 1; at > place; at--) entries[at] = entries[at - 1] as E;
    entries[place] = entry;
    return entries.length > NODE_SIZE ? new Leaf(entries.splice(NODE_SIZE / 2)) : undefined;
  }

  /** Searches by identity, which loads none of the other entries from memory. */
  remove(entry: E): void {
    const { entries } = this;
    const place = entries.indexOf(entry);
    if (place < 0) throw new Error('remove needs an entry of the tree');
    for (let at = place + 1; at < entries.length; at++) entries[at - 1] = entries[at] as E;
    entries.pop();
  }

  countBefore(isBefore: IsBefore): number {
    const { entries } = this;
    let low = 0;
    let high = entries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const { score, key } = entries[middle] as E;
      if (isBefore(score, key)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  collect(start: number, count: number, found: E[]): void {
    const end = Math.min(this.entries.length, start + count);
    for (let at = start; at < end; at++) found.push(this.entries[at] as E);
  }

  findMember(member: string): E | undefined {
    for (const entry of this.entries) if (entry.key === member) return entry;
    return undefined;
  }

  *leaves(): IterableIterator<readonly E[]> {
    yield this.entries;
  }

  absorb(right: Leaf<E>): void {
    for (const entry of right.entries) this.entries.push(entry);
  }
}

type Node<E extends Scored> = Leaf<E> | Branch<E>;

class Branch<E extends Scored> {
  count = 0;
  readonly #children: Node<E>[];
  /**
   * Lower bound of each child: no entry of the child is before it, and all entries of the previous children are.
   * The bound of the first child is unused.
   */
  readonly #lowScores: number[] = [];
  readonly #lowMembers: string[] = [];

  constructor(children: Node<E>[]) {
    this.#children = children;
    for (const child of children) {
      const { score, key } = child.first;
      this.#lowScores.push(score);
      this.#lowMembers.push(key);
      this.count += child.count;
    }
  }

  get fill(): number {
    return this.#children.length;
  }

  get first(): E {
    return (this.#children[0] as Node<E>).first;
  }

  /** The child, if it is the only one. */
  get onlyChild(): Node<E> | undefined {
    return this.#children.length === 1 ? this.#children[0] : undefined;
  }

  /** Index of the child for an entry with this score and member. */
  #childFor(score: number, member: string): number {
    let low = 1;
    let high = this.#children.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const lowScore = this.#lowScores[middle] as number;
      if (lowScore < score || (lowScore === score && (this.#lowMembers[middle] as string) <= member))
        low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  insert(entry: E): Branch<E> | undefined {
    const at = this.#childFor(entry.score, entry.key);
    this.count++;
    const right: Node<E> | undefined = (this.#children[at] as Node<E>).insert(entry);
    if (right === undefined) return undefined;
    const { score, key } = right.first;
    this.#children.splice(at + 1, 0, right);
    this.#lowScores.splice(at + 1, 0, score);
    this.#lowMembers.splice(at + 1, 0, key);
    if (this.#children.length <= NODE_SIZE) return undefined;
    const half = NODE_SIZE / 2;
    this.#lowScores.length = half;
    this.#lowMembers.length = half;
    const split = new Branch(this.#children.splice(half));
    this.count -= split.count;
    return split;
  }

  remove(entry: E): void {
    const at = this.#childFor(entry.score, entry.key);
    const child = this.#children[at] as Node<E>;
    child.remove(entry);
    this.count--;
    if (child.fill === 0) this.#drop(at);
    else if (child.fill < SMALL_NODE) {
      if (!this.#join(at)) this.#join(at - 1);
    }
  }

  /** Merges a child with its right neighbour if they fit into one node. */
  #join(at: number): boolean {
    const left = this.#children[at];
    const right = this.#children[at + 1];
    if (left === undefined || right === undefined || left.fill + right.fill > NODE_SIZE) return false;
    if (left instanceof Leaf && right instanceof Leaf) left.absorb(right);
    else if (left instanceof Branch && right instanceof Branch) left.absorb(right);
    this.#drop(at + 1);
    return true;
  }

  absorb(right: Branch<E>): void {
    for (const [index, child] of right.#children.entries()) {
      const { score, key } = child.first;
      this.#children.push(child);
      this.#lowScores.push(index === 0 ? score : (right.#lowScores[index] as number));
      this.#lowMembers.push(index === 0 ? key : (right.#lowMembers[index] as string));
    }
    this.count += right.count;
  }

  #drop(at: number): void {
    this.#children.splice(at, 1);
    this.#lowScores.splice(at, 1);
    this.#lowMembers.splice(at, 1);
  }

  countBefore(isBefore: IsBefore): number {
    let low = 1;
    let high = this.#children.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isBefore(this.#lowScores[middle] as number, this.#lowMembers[middle] as string)) low = middle + 1;
      else high = middle;
    }
    let before = 0;
    for (let at = 0; at < low - 1; at++) before += (this.#children[at] as Node<E>).count;
    return before + (this.#children[low - 1] as Node<E>).countBefore(isBefore);
  }

  collect(start: number, count: number, found: E[]): void {
    const wanted = found.length + count;
    let offset = start;
    for (const child of this.#children) {
      if (offset >= child.count) {
        offset -= child.count;
        continue;
      }
      child.collect(offset, wanted - found.length, found);
      if (found.length >= wanted) return;
      offset = 0;
    }
  }

  findMember(member: string): E | undefined {
    for (const child of this.#children) {
      const found = child.findMember(member);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  *leaves(): IterableIterator<readonly E[]> {
    for (const child of this.#children) yield* child.leaves();
  }
}

export function inOrder(a: Scored, b: Scored): number {
  if (a.score === b.score && a.key === b.key) return 0;
  return comesBefore(a, b.score, b.key) ? -1 : 1;
}

/** Splits the items into parts that fill a node but leave room to grow. */
function parts<T>(items: readonly T[]): T[][] {
  const found: T[][] = [];
  for (let at = 0; at < items.length; at += FILLED_SIZE) found.push(items.slice(at, at + FILLED_SIZE));
  return found;
}

export class ScoreTree<E extends Scored> {
  #root: Node<E> = new Leaf<E>([]);

  /** Builds a tree from entries in any order. Each pair of score and member must be unique. */
  static from<E extends Scored>(entries: readonly E[]): ScoreTree<E> {
    const tree = new ScoreTree<E>();
    const sorted = entries.toSorted(inOrder);
    let nodes: Node<E>[] = parts(sorted).map((part) => new Leaf(part));
    while (nodes.length > 1) nodes = parts(nodes).map((part) => new Branch(part));
    tree.#root = nodes[0] ?? tree.#root;
    return tree;
  }

  get size(): number {
    return this.#root.count;
  }

  /** No entry with this score and member may exist yet. */
  insert(entry: E): void {
    const right = this.#root.insert(entry);
    if (right !== undefined) this.#root = new Branch<E>([this.#root, right]);
  }

  /** The entry must be the object that was inserted, with the same score. */
  remove(entry: E): void {
    this.#root.remove(entry);
    while (this.#root instanceof Branch && this.#root.onlyChild !== undefined)
      this.#root = this.#root.onlyChild;
  }

  /** Number of entries before a position. */
  countBefore(isBefore: IsBefore): number {
    return this.#root.countBefore(isBefore);
  }

  /** Entries with the ranks [start, start + count), as far as they exist. */
  slice(start: number, count: number): E[] {
    const found: E[] = [];
    if (count > 0) this.#root.collect(start, count, found);
    return found;
  }

  /** Finds a member whose score is unknown. Searches all entries. */
  findMember(member: string): E | undefined {
    return this.#root.findMember(member);
  }

  /** All entries in order, one leaf at a time. */
  leaves(): IterableIterator<readonly E[]> {
    return this.#root.leaves();
  }

  *entries(): IterableIterator<E> {
    for (const leaf of this.leaves()) yield* leaf;
  }
}
