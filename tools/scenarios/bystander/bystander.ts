import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';

import { withDeadline } from '@seaworthy/test-support';

import type { Api, Target } from '../clients/client.ts';
import { noCalls, record, type Calls } from './calls.ts';
import { CONNECT, type Client } from './clients.ts';

export interface BystanderOptions {
  readonly api: Api;
  /** Whether the bystander shares its connection with the load. */
  readonly connection: 'same' | 'other';
  readonly ttlMs: number;
  /** The pause between two calls of the same kind. */
  readonly pauseMs: number;
  /** The size of the value that the bystander reads. */
  readonly valueBytes: number;
}

export interface Outcome extends BystanderOptions, Calls {
  readonly keptLock: boolean;
}

export interface Bystander {
  /** Discards the times measured so far, because the server was still cold. Failures are kept. */
  begin(): void;
  /** The minimum, over all kinds of call, of the number of calls that have completed since `begin`. */
  rounds(): number;
  stop(): Promise<Outcome>;
}

/**
 * Starts a bystander, which reads one key, writes and watches another key, and holds a lock. Each kind of call runs in
 * its own loop, and does not wait for the other kinds.
 */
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
    // Stagger the loops over the pause, so that shorter stalls are noticed.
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
      // The lock is still being renewed during this check.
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
