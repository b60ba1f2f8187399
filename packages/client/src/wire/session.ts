import type { IdempotencyKey } from './command.ts';

const MAX_SEQUENCE = 0xffff_ffff;

/**
 * The client's side of a session: numbers its commands and tracks which are finished, so that the
 * server may drop their cached answers (thesis §6.3). The floor never passes a command that could
 * still be resent.
 */
export class Session {
  readonly id: number;
  #next = 1;
  #used = false;
  #floor = 1;
  /**
   * The finished sequence numbers above the floor. The floor cannot advance past them while an earlier command is still
   * open.
   */
  readonly #doneAbove = new Set<number>();

  constructor(id: number) {
    this.id = id;
  }

  /** Whether at least one command is finished. */
  get used(): boolean {
    return this.#used;
  }

  /** All sequence numbers are used up. */
  get exhausted(): boolean {
    return this.#next > MAX_SEQUENCE;
  }

  /** The lowest unfinished sequence number. */
  get floor(): number {
    return this.#floor;
  }

  /** Numbers a new command. */
  begin(): IdempotencyKey {
    if (this.exhausted) throw new RangeError('a session has used up its sequence numbers');
    return { session: this.id, sequence: this.#next++, floor: this.#floor };
  }

  /** Marks a command that will not be resent: its answer arrived, or the caller gave up. */
  finish(sequence: number): void {
    if (sequence < this.#floor || sequence >= this.#next)
      throw new RangeError(`sequence ${sequence} is not open (floor ${this.#floor}, next ${this.#next})`);
    this.#used = true;
    if (sequence === this.#floor) this.#floor++;
    else this.#doneAbove.add(sequence);
    while (this.#doneAbove.delete(this.#floor)) this.#floor++;
  }
}
