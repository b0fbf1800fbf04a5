/** Limits how much work runs at a time. Work starts in the order in which it was requested. */
export class Semaphore {
  readonly #capacity: number;
  readonly #waiting: { readonly amount: number; readonly start: () => void }[] = [];
  #used = 0;

  constructor(capacity = 1) {
    this.#capacity = capacity;
  }

  /** Work whose `amount` exceeds the capacity runs alone. */
  async run<T>(work: () => Promise<T>, amount = 1): Promise<T> {
    using _ = await this.take(amount);
    return await work();
  }

  /** Like `run`, for work that lasts until the result is disposed of. */
  take(amount = 1): Promise<Disposable> {
    const release = (): void => {
      this.#used -= amount;
      this.#startWaiting();
    };
    return new Promise((resolve) => {
      this.#waiting.push({ amount, start: () => resolve({ [Symbol.dispose]: release }) });
      this.#startWaiting();
    });
  }

  #startWaiting(): void {
    for (let [next] = this.#waiting; next !== undefined; [next] = this.#waiting) {
      if (this.#used > 0 && this.#used + next.amount > this.#capacity) return;
      this.#waiting.shift();
      this.#used += next.amount;
      next.start();
    }
  }
}
