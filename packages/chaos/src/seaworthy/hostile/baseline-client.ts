import { Histogram } from '@seaworthy/client/internal';
import type { Cancel, Clock } from '@seaworthy/core';
import type { SeededRandom } from '@seaworthy/core/testing';

import { messageOf } from '../../errors.ts';

/** The store methods that the baseline client uses; a client of `@seaworthy/client` has them. */
export interface Store {
  put(key: string, value: string): Promise<unknown>;
  get(key: string): Promise<{ readonly text: string } | null>;
}

/** The baseline client's latencies and errors during one interval. */
export interface Interval {
  readonly waits: Histogram;
  /** Requests that failed after all retries, or returned a wrong result. */
  readonly troubles: string[];
}

const VALUE = 'x'.repeat(100);
const READ_BACK_AT_ONCE = 200;

/**
 * The well-behaved client: an open-loop load that writes and reads at a low, steady rate without waiting for
 * responses, which avoids coordinated omission, and records each latency. Each key is written once, so a read
 * has only one right result.
 */
export class BaselineClient {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #random: SeededRandom;
  readonly #everyMs: number;
  readonly #open = new Set<Promise<void>>();
  /** Keys whose puts were acknowledged. */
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

  /** The number of acknowledged puts. */
  get written(): number {
    return this.#written.length;
  }

  start(): void {
    let dueAt = this.#clock.monotonicNow();
    const next = (): void => {
      // After a pause of this process, missed requests are not sent in a burst.
      dueAt = Math.max(dueAt + this.#everyMs, this.#clock.monotonicNow() - this.#everyMs);
      this.#cancel = this.#clock.schedule(Math.max(0, dueAt - this.#clock.monotonicNow()), next);
      this.#send();
    };
    next();
  }

  stop(): void {
    this.#cancel();
  }

  /** Starts a new interval, and returns the previous one once its requests have ended. */
  async takeInterval(): Promise<Interval> {
    const interval = this.#interval;
    this.#interval = newInterval();
    await Promise.all(this.#open);
    return interval;
  }

  /** Reads back every written key, and returns the errors. */
  async readBack(): Promise<string[]> {
    const { troubles } = (this.#interval = newInterval());
    for (let at = 0; at < this.#written.length; at += READ_BACK_AT_ONCE) {
      const keys = this.#written.slice(at, at + READ_BACK_AT_ONCE);
      await Promise.all(keys.map((key) => this.#measure(() => this.#read(key))));
    }
    return troubles;
  }

  #send(): void {
    const isPut = this.#sent % 2 === 0 || this.#written.length === 0;
    const key = isPut ? `polite/${this.#sent}` : this.#random.pick(this.#written);
    this.#sent++;
    const request = this.#measure(() => (isPut ? this.#write(key) : this.#read(key)));
    this.#open.add(request);
    void request.then(() => this.#open.delete(request));
  }

  async #measure(act: () => Promise<void>): Promise<void> {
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
    throw new Error(`${key} was written, but ${found === null ? 'is missing' : 'has a different value'}`);
  }
}

function newInterval(): Interval {
  return { waits: new Histogram(), troubles: [] };
}
