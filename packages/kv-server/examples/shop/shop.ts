import { setTimeout as sleep } from 'node:timers/promises';

import type { Keyspace } from '@seaworthy/client';
import { z } from 'zod';

const Flag = z.object({ enabled: z.boolean() });

export interface ShopOptions {
  /** The URL at which this instance can be reached. */
  readonly url: string;
  /** After this time without a sign of life, an instance is unlisted and loses its job. */
  readonly ttlMs: number;
  readonly reportEveryMs: number;
  /** Receives the errors that do not stop the shop. */
  readonly onError: (error: unknown) => void;
}

export interface Shop extends AsyncDisposable {
  greeting(): string;
  /** Counts a visit and returns its number. */
  visit(): Promise<number>;
  /** The URLs of all running instances. */
  instances(): Promise<string[]>;
}

/** Starts one of any number of instances. All keys are under `shop/`. */
export async function startShop(store: Keyspace, name: string, options: ShopOptions): Promise<Shop> {
  const kv = store.scope('shop/');
  const { url, ttlMs, onError } = options;

  // Feature flags are read from memory, so they cost no request and stay available during an outage.
  const flags = await kv.scope('flags/', { schema: Flag, onInvalid: onError }).mirror();

  // The registration ends with this process, and comes back after an outage.
  const registration = await kv.register(`instances/${name}`, url, { ttlMs });

  const stop = new AbortController();
  const reporting = reportWhileLeader(kv, name, options, stop.signal);

  return {
    greeting: () => (flags.get('pirate')?.value.enabled ? 'Ahoy' : 'Hello'),

    // The client repeats a lost request, and the store counts it once.
    visit: async () => (await kv.increment('visits')).value,

    async instances() {
      const urls: string[] = [];
      for await (const { text } of kv.list({ prefix: 'instances/' })) urls.push(text);
      return urls;
    },

    async [Symbol.asyncDispose]() {
      stop.abort();
      flags.close();
      await Promise.all([reporting, registration.close()]);
    },
  };
}

/** The singleton job: all instances campaign, and the winner writes a report until it loses the lead. */
async function reportWhileLeader(
  kv: Keyspace,
  name: string,
  { ttlMs, reportEveryMs, onError }: ShopOptions,
  stop: AbortSignal,
): Promise<void> {
  try {
    for (;;) {
      await using leader = await kv.election('reporter').campaign(name, { ttlMs, signal: stop });
      while (!leader.signal.aborted) {
        await kv
          .transaction(async (tx) => {
            // The store refuses this write if the instance has lost the leadership without noticing it yet.
            tx.check(leader.held);
            tx.put('report', `${name} counted ${(await tx.get('visits'))?.text ?? 0} visits`);
          })
          .catch(onError);
        await sleep(reportEveryMs, null, { signal: stop });
      }
    }
  } catch (error) {
    if (!stop.aborted) throw error;
  }
}
