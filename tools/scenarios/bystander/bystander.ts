import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';

import { withDeadline } from '@seaworthy/test-support';

import type { Api, Target } from '../clients/client.ts';
import { noCalls, record, type Calls } from './calls.ts';
import { CONNECT, type Client } from './clients.ts';

export interface BystanderOptions {
  readonly api: Api;
  /** Whether it shares its connection with the load. */
  readonly connection: 'same' | 'other';
  readonly ttlMs: number;
  /** Between two calls of one kind. */
  readonly pauseMs: number;
  /** The size of the value that it gets. */
  readonly valueBytes: number;
}

export interface Outcome extends BystanderOptions, Calls {
  readonly keptLock: boolean;
}

export interface Bystander {
  /** Forgets the times so far, which are those of a cold server. Failures stay. */
  begin(): void;
  /** How often each kind of call has ended since `begin`, at least. */
  rounds(): number;
  stop(): Promise<Outcome>;
}

/** Gets a key, puts and watches another, and holds a lock. No kind of call waits for another kind. */
export async function startBystander(client: Client, options: BystanderOptions): Promise<Bystander> {
  const prefix = `bystander/${options.api}/${options.connection}`;
  const value = 'x'.repeat(options.valueBytes);
  const calls = noCalls();
  const since = await client.put(`${prefix}/read`, value);
  const awaited = new Map<string, () => void>();
  const broken = new Promise((onError) => {
    client
      .watch(`${prefix}/watched`, { since, onValue: (seen) => awaited.get(seen)?.(), onError })
      .catch(onError);
  }).then((error) => calls.failures.push(`watch: ${String(error)}`));
  const lock = await client.lock(`${prefix}/lock`, options.ttlMs);
  const loops = Object.entries({
    get: async () => assert.ok((await client.get(`${prefix}/read`)) === value, 'the value is wrong'),
    put: () => client.put(`${prefix}/written`, 'x'),
    event() {
      const next = String(awaited.size);
      const seen = new Promise<void>((resolve) => awaited.set(next, resolve));
      return Promise.all([Promise.race([seen, broken]), client.put(`${prefix}/watched`, next)]);
    },
    renew: () => lock.renew(),
  }).map(([kind, call]) => ({ kind, call, rounds: 0 }));
  // This opens all connections that the loops need, before the link is slowed down.
  await withDeadline(`the first calls of ${prefix}`, Promise.all(loops.map(({ call }) => call())));

  let isStopped = false;
  const running = loops.map(async (loop, position) => {
    // Spread over the pause, the calls notice shorter stalls.
    await delay((options.pauseMs * position) / loops.length);
    while (!isStopped) {
      await record(calls, loop.kind, loop.call);
      loop.rounds++;
      await delay(options.pauseMs);
    }
  });
  return {
    begin() {
      Object.assign(calls, noCalls(), { failures: calls.failures });
      for (const loop of loops) loop.rounds = 0;
    },
    rounds: () => Math.min(...loops.map(({ rounds }) => rounds)),
    async stop() {
      let keptLock = false;
      // The renewals go on meanwhile.
      await record(calls, 'lock', async () => (keptLock = await lock.isHeld()));
      isStopped = true;
      await Promise.all(running);
      return structuredClone({ ...options, ...calls, keptLock });
    },
  };
}

export interface Bystanders {
  begin(): void;
  stop(): Promise<Outcome[]>;
}

/** Bystanders with clients of their own. */
export async function startBystanders(target: Target, all: readonly BystanderOptions[]): Promise<Bystanders> {
  const started = await Promise.all(
    all.map(async (options) => {
      const client = await CONNECT[options.api](target);
      return { client, bystander: await startBystander(client, options) };
    }),
  );
  return {
    begin: () => started.forEach(({ bystander }) => bystander.begin()),
    async stop() {
      const outcomes = await Promise.all(started.map(({ bystander }) => bystander.stop()));
      for (const { client } of started) await client.close();
      return outcomes;
    },
  };
}
