/**
 * Tracks a new member's progress in receiving the log, in rounds. A round ends when the new member holds all entries
 * that the leader had when the round began. Once a round takes less than an election timeout, the new member is close
 * enough not to delay commits when it becomes a voter (thesis §4.2.1).
 */
export class CatchUp {
  readonly #limitTicks: number;
  #goal: number;
  #ticks = 0;
  #done = false;

  constructor(last: number, limitTicks: number) {
    this.#goal = last;
    this.#limitTicks = limitTicks;
  }

  get done(): boolean {
    return this.#done;
  }

  tick(): void {
    this.#ticks++;
  }

  /** The newcomer holds everything up to `match`, the leader up to `last`, and a majority up to `commit`. */
  reached(match: number, last: number, commit: number): void {
    if (this.#done || match < this.#goal) return;
    // If the network or the disks are slower than the election timeout, no round is short enough under load. A peer
    // that holds all committed entries is keeping up with the voters nevertheless.
    this.#done = this.#ticks < this.#limitTicks || match >= commit;
    this.#goal = last;
    this.#ticks = 0;
  }
}
