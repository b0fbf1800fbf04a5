/** A heap of tasks by their time. Tasks of the same time keep their order. */

export class Task<Owner> {
  readonly atMs: number;
  readonly order: number;
  readonly owner: Owner;
  /** Undefined once it is cancelled. */
  run: (() => void) | undefined;

  constructor(atMs: number, order: number, owner: Owner, run: () => void) {
    this.atMs = atMs;
    this.order = order;
    this.owner = owner;
    this.run = run;
  }

  cancel(): void {
    this.run = undefined;
  }

  isBefore(other: Task<Owner>): boolean {
    return this.atMs < other.atMs || (this.atMs === other.atMs && this.order < other.order);
  }
}

export class TaskQueue<Owner> {
  readonly #heap: Task<Owner>[] = [];
  #count = 0;

  add(atMs: number, owner: Owner, run: () => void): Task<Owner> {
    const heap = this.#heap;
    const task = new Task(atMs, this.#count++, owner, run);
    let at = heap.length;
    for (; at > 0 && task.isBefore(heap[(at - 1) >> 1] as Task<Owner>); at = (at - 1) >> 1)
      heap[at] = heap[(at - 1) >> 1] as Task<Owner>;
    heap[at] = task;
    return task;
  }

  /** Removes the first task that is not cancelled and is due by `untilMs`. */
  take(untilMs = Number.POSITIVE_INFINITY): Task<Owner> | undefined {
    for (let first = this.#heap[0]; first !== undefined && first.atMs <= untilMs; first = this.#heap[0]) {
      this.removeFirst();
      if (first.run !== undefined) return first;
    }
    return undefined;
  }

  /** The first task, even if it is cancelled. */
  peek(): Task<Owner> | undefined {
    return this.#heap[0];
  }

  removeFirst(): void {
    const heap = this.#heap;
    const last = heap.pop() as Task<Owner>;
    if (heap.length === 0) return;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (heap[child + 1]?.isBefore(heap[child] as Task<Owner>)) child++;
      if (last.isBefore(heap[child] as Task<Owner>)) break;
      heap[at] = heap[child] as Task<Owner>;
      at = child;
    }
    heap[at] = last;
  }
}
