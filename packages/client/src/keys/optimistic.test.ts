import { describe, expect, it } from 'vitest';

import { SeaworthyError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import { sleepUnlessAborted } from '../system/timeouts.ts';
import { decodeTransaction, encodeOutcomes, type Answer } from '../wire/index.ts';
import type { Backend } from './backend.ts';
import type { Draft } from './draft.ts';
import { transactOptimistically } from './optimistic.ts';
import { found, item, PLAIN, scripted } from './scripted-backend.test.support.ts';

/** A store of one key, in virtual time, that answers each request after `latencyMs`. */
class Counter {
  readonly #base = scripted(() => expect.unreachable());
  readonly clock = this.#base.clock;
  /** Also the key's `modRevision`. */
  revision = 1;
  runs = 0;
  latencyMs = 5;

  connect(): Backend {
    const send = async (
      body: Uint8Array,
      { timeoutMs = this.#base.timeoutMs }: CallOptions,
    ): Promise<Answer> => {
      await this.sleep(Math.min(this.latencyMs, timeoutMs));
      if (timeoutMs < this.latencyMs) throw new SeaworthyError('unavailable', 'no answer');
      const { if: conditions, then } = decodeTransaction(body);
      const succeeded = conditions.every(({ operand }) => operand === this.revision);
      if (succeeded && then[0]?.do === 'put') this.revision++;
      const result = encodeOutcomes([found(item('n', this.revision))]);
      return { succeeded, revision: this.revision, current: null, session: 0, result };
    };
    return { ...this.#base, query: send, transact: send };
  }

  sleep(ms: number): Promise<void> {
    return sleepUnlessAborted(this.clock, ms);
  }

  increment(client: Backend, work?: () => Promise<unknown>, options: CallOptions = {}): Promise<void> {
    const run = async (tx: Draft): Promise<void> => {
      this.runs++;
      await tx.get('n');
      await work?.();
      tx.put('n', '');
    };
    return transactOptimistically(client, PLAIN, run, options);
  }

  async all(count: number, start: (at: number) => Promise<void>): Promise<void> {
    await this.clock.until(Promise.all(Array.from({ length: count }, (_, at) => start(at))));
  }
}

const forever = (): Promise<never> => new Promise(() => undefined);

describe('transactions on one key', () => {
  it('run at most twice each if they come from one client', async () => {
    const store = new Counter();
    const client = store.connect();
    await store.all(200, () => store.increment(client));
    expect([store.revision, store.clock.timers]).toEqual([201, 0]);
    expect(store.runs).toBeLessThan(400);
  });

  it('are not overtaken by newer transactions of the same client', async () => {
    const store = new Counter();
    const client = store.connect();
    const slower = store.increment(client, () => store.sleep(30), { timeoutMs: 200 });
    const stream = async (): Promise<void> => {
      while (store.clock.monotonicNow() < 200) await store.increment(client);
    };
    await store.clock.until(Promise.all([slower, stream()]));
  });

  it('back off if they come from many clients, and all finish', async () => {
    const store = new Counter();
    await store.all(50, () => store.increment(store.connect()));
    expect(store.revision).toBe(51);
    expect(store.runs).toBeLessThan(280);
  });

  it.each(['one client', 'many clients'])('from %s all finish, even if they are slow', async (whose) => {
    const store = new Counter();
    const client = store.connect();
    const work = (): Promise<void> => store.sleep(300);
    await store.all(10, () => store.increment(whose === 'one client' ? client : store.connect(), work));
    expect(store.revision).toBe(11);
  });

  it.each(['hangs', 'awaits a transaction on the same key'])(
    'are not blocked for long by an earlier transaction whose function %s',
    async (how) => {
      const store = new Counter();
      const client = store.connect();
      let runs = 0;
      let inner: Promise<void> | undefined;
      const work = async (): Promise<void> => {
        if (++runs === 1) await store.increment(store.connect());
        if (runs !== 2) return;
        inner = store.increment(client);
        await (how === 'hangs' ? forever() : inner);
      };
      const outer = store.increment(client, work, { timeoutMs: Infinity });
      await store.clock.advance(400);
      expect(store.revision).toBeGreaterThan(2);
      await inner;
      if (how !== 'hangs') await store.clock.until(outer);
    },
  );
});

it("the client's default timeout does not limit how long the function of a transaction may run", async () => {
  const store = new Counter();
  const client = store.connect();
  await store.clock.until(store.increment(client, () => store.sleep(2 * client.timeoutMs)));
  expect(store.revision).toBe(2);
});

describe('a transaction', () => {
  it('ends by its deadline, even if each single request would be fast enough', async () => {
    const store = new Counter();
    store.latencyMs = 70;
    const call = store.increment(store.connect(), undefined, { timeoutMs: 100 });
    await expect(store.clock.until(call)).rejects.toMatchObject({ code: 'unavailable' });
    expect(store.clock.monotonicNow()).toBe(100);
  });

  it('fails at its deadline with the error of the read that is still open', async () => {
    const store = new Counter();
    store.latencyMs = Infinity;
    await expect(store.clock.until(store.increment(store.connect()))).rejects.toThrow('no answer');
  });

  it('ends by its deadline even if its function is slow, and then writes nothing', async () => {
    const store = new Counter();
    const call = store.increment(store.connect(), () => store.sleep(200), { timeoutMs: 100 });
    await expect(store.clock.until(call)).rejects.toThrow('did not return within 100 ms');
    expect(store.clock.monotonicNow()).toBe(100);
    await store.clock.advance(200);
    expect(store.revision).toBe(1);
  });

  it('ends by its deadline even if it keeps conflicting', async () => {
    const store = new Counter();
    const work = (): Promise<void> => store.sleep(200).then(() => void store.revision++);
    const call = store.increment(store.connect(), work, { timeoutMs: 400 });
    await expect(store.clock.until(call)).rejects.toThrow('kept conflicting with other writes for 400 ms');
    expect(store.clock.monotonicNow()).toBe(400);
  });

  it('ends when its signal is aborted', async () => {
    const store = new Counter();
    const abort = new AbortController();
    store.clock.schedule(20, () => abort.abort());
    const call = store.increment(store.connect(), forever, { signal: abort.signal });
    await expect(store.clock.until(call)).rejects.toMatchObject({ code: 'aborted' });
    expect(store.clock.timers).toBe(0);
  });
});
