import { Histogram } from '@seaworthy/client/bench';
import type { Cancel, Clock } from '@seaworthy/core';
import type { SeededRandom } from '@seaworthy/core/testing';

import { messageOf } from '../../errors.ts';

/** What the polite client needs of a store; a client of `@seaworthy/client` has it. */
export interface Store {
  put(key: string, value: string): Promise<unknown>;
  get(key: string): Promise<{ readonly text: string } | null>;
}

/** How the polite client fared for a while. */
export interface Interval {
  readonly waits: Histogram;
  /** Requests that failed for good, or were answered wrongly. */
  readonly troubles: string[];
}

const VALUE = 'x'.repeat(100);
const READ_BACK_AT_ONCE = 200;

/**
 * Writes and reads at a modest, steady rate, whether or not the answers come, and notes how long each of them took. Each key is
 * written once, so that there is only one right answer to a read.
 */
export class BaselineClient {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #random: SeededRandom;
  readonly #everyMs: number;
  readonly #open = new Set<Promise<void>>();
  /** Keys whose puts were answered. */
  readonly #written: string[] = [];
  #interval: Interval = newInterval();
  #sent = 0;
  #cancel: Cancel = () => undefined;

  constructor(store: Store, clock: Clock, random: SeededRandom, requestsPerSecond: number) {
    this.#store = store;
    this.#clock = clock;
    this.#random = random;
    this.#everyMs = 1000 / requestsPerSecond;
  }

  /** How many puts were answered. */
  get written(): number {
    return this.#written.length;
  }

  start(): void {
    let dueAt = this.#clock.monotonicNow();
    const next = (): void => {
      // After a pause of this very process, the load does not come all at once.
      dueAt = Math.max(dueAt + this.#everyMs, this.#clock.monotonicNow() - this.#everyMs);
      this.#cancel = this.#clock.schedule(Math.max(0, dueAt - this.#clock.monotonicNow()), next);
      this.#send();
    };
    next();
  }

  stop(): void {
    this.#cancel();
  }

  /** Begins another stretch, waits for the last answers of the one before, and tells how that went. */
  async takeInterval(): Promise<Interval> {
    const interval = this.#interval;
    this.#interval = newInterval();
    await Promise.all(this.#open);
    return interval;
  }

  /** Reads everything that was written; answers with what is not as it must be. */
  async readBack(): Promise<string[]> {
    const { troubles } = (this.#interval = newInterval());
    for (let at = 0; at < this.#written.length; at += READ_BACK_AT_ONCE) {
      const keys = this.#written.slice(at, at + READ_BACK_AT_ONCE);
      await Promise.all(keys.map((key) => this.#note(() => this.#read(key))));
    }
    return troubles;
  }

  #send(): void {
    const isPut = this.#sent % 2 === 0 || this.#written.length === 0;
    const key = isPut ? `polite/${this.#sent}` : this.#random.pick(this.#written);
    this.#sent++;
    const asked = this.#note(() => (isPut ? this.#write(key) : this.#read(key)));
    this.#open.add(asked);
    void asked.then(() => this.#open.delete(asked));
  }

  async #note(act: () => Promise<void>): Promise<void> {
    const { waits, troubles } = this.#interval;
    const since = this.#clock.monotonicNow();
    await act().catch((error: unknown) => troubles.push(messageOf(error)));
    waits.record(this.#clock.monotonicNow() - since);
  }

  async #write(key: string): Promise<void> {
    await this.#store.put(key, `${key} ${VALUE}`);
    this.#written.push(key);
  }

  async #read(key: string): Promise<void> {
    const found = await this.#store.get(key);
    if (found?.text === `${key} ${VALUE}`) return;
    throw new Error(`${key} was written, and ${found === null ? 'is not there' : 'has another value'}`);
  }
}

function newInterval(): Interval {
  return { waits: new Histogram(), troubles: [] };
}
