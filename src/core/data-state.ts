/** Defines what a run knows of the data when it ends. */

export interface DataState {
  /**
   * "safe": a check has shown that no key is lost. "lost": keys are gone, after a failure or by eviction.
   * "unknown": trib cannot tell. "not-moved": the run has no move to judge.
   */
  readonly state: 'safe' | 'lost' | 'unknown' | 'not-moved';
  /** The text of the "Data:" line. */
  readonly summary: string;
  /** Only for "lost": how many keys are known to be gone, the evicted ones included. */
  readonly lostKeys?: number;
}
