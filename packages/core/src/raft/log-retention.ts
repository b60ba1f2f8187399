/**
 * How many times a follower may fail to reduce its lag between two consecutive snapshots of the leader. It cannot
 * reduce its lag while it receives and restores a snapshot, and the leader may take up to three snapshots in that time.
 */
const MAX_SETBACKS = 4;

/**
 * Retains the leader's log for a follower that was sent a snapshot. Otherwise a busy leader could compact the entries
 * after that snapshot before they are sent, and the follower would need one snapshot after another. The retention ends
 * if the follower cannot keep up with the log's growth, so the log stays bounded.
 */
export class LogRetention {
  readonly #sent: number;
  /** How far the follower was behind the leader's latest snapshot when that was taken. */
  #lag = 0;
  #setbacks = 0;

  /** `sent` is the index of the snapshot that is sent to the follower. */
  constructor(sent: number) {
    this.#sent = sent;
  }

  /** The follower needs the entries after this index. */
  neededAfter(match: number): number {
    return Math.max(match, this.#sent);
  }

  /**
   * Call when the leader has taken a snapshot at `index`. Returns whether the log is still retained for the follower. A
   * lag of up to `tolerated` entries does not count as falling behind, however frequent snapshots are.
   */
  outlasts(index: number, match: number, tolerated: number): boolean {
    const lag = index - this.neededAfter(match);
    if (lag >= this.#lag && lag > tolerated) this.#setbacks++;
    this.#lag = lag;
    return lag > 0 && this.#setbacks <= MAX_SETBACKS;
  }
}
