/**
 * Part of a list: up to CHUNK_SIZE elements in an array with free space at the head, so that push and pop take
 * constant time at both ends.
 */

/** Maximum number of elements in a chunk. */
export const CHUNK_SIZE = 128;

export class Chunk {
  /** Free slots for the head to grow into, then the elements. */
  #items: string[];
  /** Index of the first element. */
  #start = 0;

  /** Takes ownership of the array. */
  constructor(items: string[]) {
    this.#items = items;
  }

  /** Creates a chunk with one element at its end, so that the rest fits before it. */
  static growingBackwards(element: string): Chunk {
    const chunk = new Chunk(new Array<string>(CHUNK_SIZE).fill(''));
    chunk.#start = CHUNK_SIZE;
    chunk.pushHead(element);
    return chunk;
  }

  get size(): number {
    return this.#items.length - this.#start;
  }

  get isFull(): boolean {
    return this.#items.length - this.#start >= CHUNK_SIZE;
  }

  /** `index` must be in [0, size). */
  at(index: number): string {
    return this.#items[this.#start + index] as string;
  }

  set(index: number, element: string): void {
    this.#items[this.#start + index] = element;
  }

  pushHead(element: string): void {
    if (this.#start === 0) this.#makeRoom();
    this.#items[--this.#start] = element;
  }

  pushTail(element: string): void {
    this.#items.push(element);
  }

  /** The chunk must not be empty. The same applies to `popTail`. */
  popHead(): string {
    const element = this.#items[this.#start] as string;
    this.#items[this.#start++] = '';
    // Remove free slots, or the array of a queue (RPUSH and LPOP) would grow without limit.
    if (this.#start >= CHUNK_SIZE) {
      this.#items.splice(0, this.#start);
      this.#start = 0;
    }
    return element;
  }

  popTail(): string {
    return this.#items.pop() as string;
  }

  insert(index: number, element: string): void {
    this.#items.splice(this.#start + index, 0, element);
  }

  remove(index: number, count: number): void {
    this.#items.splice(this.#start + index, count);
  }

  /** Moves the elements from `index` on to a new chunk. */
  split(index: number): Chunk {
    return new Chunk(this.#items.splice(this.#start + index));
  }

  append(other: Chunk): void {
    for (let i = 0; i < other.size; i++) this.#items.push(other.at(i));
  }

  /**
   * Returns the first index of the element at or after `from`, or with `backwards` the last one at or before
   * it; -1 if there is none.
   */
  find(element: string, from: number, backwards: boolean): number {
    const place = this.#start + from;
    // A backward search may match a free slot before the elements.
    const found = backwards ? this.#items.lastIndexOf(element, place) : this.#items.indexOf(element, place);
    return found < this.#start ? -1 : found - this.#start;
  }

  copy(): Chunk {
    return new Chunk(this.#items.slice(this.#start));
  }

  /** Doubles the array, so that pushing at the head takes constant time on average. */
  #makeRoom(): void {
    const room = Math.max(4, Math.min(this.#items.length, CHUNK_SIZE));
    const items = new Array<string>(room).fill('');
    for (const item of this.#items) items.push(item);
    this.#items = items;
    this.#start = room;
  }
}
