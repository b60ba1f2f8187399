import { SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { settlePromises } from '@seaworthy/core/internal/testing';
import { beforeEach, describe, expect, it } from 'vitest';

import { BaselineClient, type Store } from './baseline-client.ts';

/** A store that answers after a given delay. */
class SlowStore implements Store {
  readonly values = new Map<string, string>();
  readonly #clock: VirtualClock;
  delayMs = 2;
  isBroken = false;

  constructor(clock: VirtualClock) {
    this.#clock = clock;
  }

  async put(key: string, value: string): Promise<void> {
    await this.#work();
    this.values.set(key, value);
  }

  async get(key: string): Promise<{ text: string } | null> {
    await this.#work();
    const text = this.values.get(key);
    return text === undefined ? null : { text };
  }

  async #work(): Promise<void> {
    await new Promise<void>((resolve) => this.#clock.schedule(this.delayMs, resolve));
    if (this.isBroken) throw new Error('out of order');
  }
}

describe('the baseline client', () => {
  let clock: VirtualClock;
  let store: SlowStore;
  let client: BaselineClient;

  beforeEach(() => {
    clock = new VirtualClock();
    store = new SlowStore(clock);
    client = new BaselineClient(store, clock, new SeededRandom(1), 100);
    client.start();
  });

  /** Advances the virtual clock, and lets promises settle as it does so. */
  async function pass(milliseconds: number): Promise<void> {
    const end = clock.monotonicNow() + milliseconds;
    await clock.advanceUntil(() => clock.monotonicNow() >= end, 60_000, 1);
  }

  it('sends at its rate and records the latencies', async () => {
    await pass(1_000);
    client.stop();
    await pass(10);
    const { waits, troubles } = await client.takeInterval();
    expect(waits.count).toBeGreaterThanOrEqual(99);
    expect(waits.count).toBeLessThanOrEqual(101);
    expect(waits.max).toBe(2);
    expect(troubles).toEqual([]);
  });

  it('counts each latency in the interval in which its request was sent', async () => {
    await pass(100);
    const before = client.takeInterval();
    store.delayMs = 500;
    await pass(100);
    const stalled = client.takeInterval();
    store.delayMs = 2;
    await pass(1_000);
    expect((await before).waits.max).toBe(2);
    const { waits } = await stalled;
    expect(waits.min).toBe(500);
    expect(waits.count).toBeGreaterThanOrEqual(9);
  });

  it('reports requests that fail', async () => {
    store.isBroken = true;
    await pass(50);
    client.stop();
    await pass(10);
    const { troubles } = await client.takeInterval();
    expect(troubles.length).toBeGreaterThan(3);
    expect(troubles[0]).toBe('out of order');
  });

  it('finds acknowledged keys that are missing or have another value', async () => {
    await pass(500);
    client.stop();
    await pass(10);
    const [first = '', second = ''] = store.values.keys();
    store.values.delete(first);
    store.values.set(second, 'x');
    const read = client.readBack();
    await settlePromises();
    await pass(10);
    expect(await read).toEqual([
      `${first} was written, but is missing`,
      `${second} was written, but has a different value`,
    ]);
  });
});
