import { beforeEach, describe, expect, it } from 'vitest';
import type { Client } from '../client.ts';
import type { CallOptions } from '../options.ts';
import { FakeServer } from '../testing/fake-server.test.support.ts';
import { World } from '../testing/world.test.support.ts';
import { KeysModel } from './keys-model.test.support.ts';

const HOUR = { ttlMs: 3_600_000 };

let world: World;
let model: KeysModel;
let server: FakeServer;
let kv: Client;

beforeEach(() => {
  world = new World();
  model = new KeysModel();
  server = new FakeServer('n1', model);
  model.serve(server);
  heal();
  // The model answers heartbeats in real time, which does not pass here.
  kv = world.client({ attemptTimeoutMs: 600_000 });
  return () => kv.close();
});

const heal = (): void => world.network.place('n1:1', server);
function cut(): void {
  world.network.place('n1:1', undefined);
  server.cutAll();
}

/** The next `count` transactions take effect at once, and are answered late. */
function delayAnswers(delayMs: number, count: number): void {
  const { onRequest } = server;
  let left = count;
  server.onRequest = (received) => {
    if (received.command.request.op !== 'txn' || left-- <= 0) return onRequest(received);
    onRequest({
      ...received,
      reply: (reply) => void world.clock.schedule(delayMs, () => received.reply(reply)),
    });
  };
}

describe('after an outage', () => {
  it('no lease or key is left from a failed wait, a failed release or a lost lock', async () => {
    const lock = await world.until(kv.lock('job', HOUR));
    await world.until(kv.lock('lost'));
    const wait = kv.lock('job', { ...HOUR, timeoutMs: 2_000 });
    await world.clock.advance(1_000);
    cut();
    expect(await world.failure(wait)).toMatchObject({ code: 'timeout', outcome: 'none' });
    let errors = 0;
    const release = (): Promise<void> => lock.release({ onError: () => errors++ });
    await world.until(Promise.all([release(), release()]).then(release));
    expect(model.leases.size).toBe(3);
    heal();
    await world.clock.advance(10_000);
    await world.until(release());
    expect([errors, model.leases.size]).toEqual([3, 0]);
  });

  it('a client that waits for a lock without a timeout keeps waiting even if its lease has ended', async () => {
    const first = await world.until(kv.lock('job', HOUR));
    const second = kv.lock('job');
    await world.clock.advance(1_000);
    cut();
    await world.clock.advance(60_000);
    model.end(2);
    heal();
    await world.until(first.release());
    expect((await world.until(second)).signal.aborted).toBe(false);
  });
});

describe.each<[string, (options: CallOptions) => Promise<unknown>]>([
  ['lock', (options) => kv.lock('job', options)],
  ['tryLock', (options) => kv.tryLock('job', options)],
  ['campaign', (options) => kv.election('job').campaign('', options)],
  ['acquire', (options) => kv.semaphore('job', { permits: 2 }).acquire(options)],
  ['register', (options) => kv.register('job', '', options)],
])('%s', (_, call) => {
  it.each([700, 4_000])('keeps its deadline and cleans up when a write takes %d ms', async (delayMs) => {
    delayAnswers(delayMs, Infinity);
    expect((await world.failure(call({ timeoutMs: 1_000 }))).code).toBe('timeout');
    expect(world.clock.monotonicNow()).toBeLessThan(1_300);
    await world.clock.advance(5_000);
    expect(model.leases.size).toBe(0);
  });
});

it('withLock stops retrying its final requests during an outage when its signal is aborted', async () => {
  const stop = new AbortController();
  const run = kv.withLock('job', cut, { ...HOUR, signal: stop.signal });
  world.clock.schedule(1_000, () => stop.abort());
  expect(await world.failure(run)).toMatchObject({ code: 'aborted', outcome: 'unknown' });
  expect(world.clock.monotonicNow()).toBeLessThan(1_600);
});

it.each([
  ['whose grant is answered after 9 s', 9_000, 1],
  ['that expires before its grant is answered', 12_000, 1],
  ['whose renewals take 4 s each', 4_000, Infinity],
])('a lease survives slow answers: a lease %s', async (_, delayMs, count) => {
  delayAnswers(delayMs, count);
  if (delayMs > 10_000) world.clock.schedule(10_000, () => model.end(1));
  const lease = await world.until(kv.lease({ timeoutMs: 60_000 }));
  await world.clock.advance(60_000);
  expect([lease.signal.aborted, ...model.leases.keys()]).toEqual([false, lease.id]);
});
