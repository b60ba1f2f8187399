import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { connect } from 'node:http2';

import { VirtualClock } from '@seaworthy/core/testing';
import { until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { deleteRequest, putRequest, txnRequest } from '../api/etcd/messages.ts';
import { EtcdStore } from '../api/etcd/store.ts';
import { ClientListener } from '../api/listener/client-listener.ts';
import { transact as transactWith } from '../api/shared/store-calls.ts';
import { KvService } from '../service/kv-service.ts';
import { startAlone } from '../testing/server-cluster.ts';
import { settleInVirtualTime } from '../testing/settle-in-virtual-time.ts';
import { testClock } from '../testing/test-clock.ts';
import { finishRequests, STOP_ENDS_MS, type ServerParts } from './finish-requests.ts';

it.each([
  { workMs: 0, refusesAt: 1_500 },
  { workMs: 5_000, refusesAt: 5_000 },
  { workMs: Infinity, refusesAt: STOP_ENDS_MS.work },
  { workMs: Infinity, stallsAt: 0, refusesAt: 1_500 },
  { workMs: Infinity, stallsAt: 3_000, refusesAt: 4_500 },
])(
  'a stopping server refuses requests only once it has stopped waiting for its open work: %j',
  async ({ workMs, stallsAt = Infinity, refusesAt }) => {
    const clock = new VirtualClock();
    let refusedAt = NaN;
    const parts = {
      member: { node: null, handOver: () => Promise.resolve() },
      service: {
        hasRecovered: true,
        refuseNew: () => (refusedAt = clock.monotonicNow()),
        drained: () => new Promise(() => undefined),
      },
      native: { wasUsedWithin: () => true },
      apis: {
        isDrained: () => false,
        isWorkingSince: () => clock.monotonicNow() < workMs,
        get traffic() {
          return Math.min(clock.monotonicNow(), stallsAt);
        },
      },
    } as unknown as ServerParts;
    await settleInVirtualTime(clock, finishRequests(parts, { clock, electionTimeoutMs: 500 }));
    // Virtual time also passes between the steps.
    expect(refusedAt).toBeGreaterThanOrEqual(refusesAt);
    expect(refusedAt).toBeLessThan(refusesAt + 50);
    expect(clock.monotonicNow()).toBeLessThan(STOP_ENDS_MS.requests + 50);
  },
);

describe('a stopping server', () => {
  async function setUp() {
    const realTime = testClock();
    // Once the stop waits for open work, slow the clock down almost to a standstill, so that a busy machine cannot make
    // that work miss its deadline.
    let slowedAt = Infinity;
    const monotonicNow = (): number => {
      const now = realTime.monotonicNow();
      return now < slowedAt ? now : slowedAt + (now - slowedAt) / 20;
    };
    // These tests hold the work back for the whole grace period, which is as long as the default limit for stalled work.
    // A longer election timeout raises that limit.
    const server = await startAlone({ clock: { ...realTime, monotonicNow }, electionTimeoutMs: 4_000 });
    const session = connect(server.clientUrl).on('error', () => undefined);
    onTestFinished(async () => {
      vi.restoreAllMocks();
      session.destroy();
      await server.end();
    });
    const call = (method: string, message: Buffer): Promise<unknown> =>
      new Promise((resolve) => {
        const headers = {
          ':method': 'POST',
          ':path': `/etcdserverpb.KV/${method}`,
          'content-type': 'application/grpc',
        };
        const stream = session.request(headers).on('error', resolve).end(message).resume();
        stream
          .on('trailers', (trailers: Record<string, unknown>) => resolve(trailers['grpc-status']))
          .on('close', resolve);
      });
    const isWorking = vi.spyOn(ClientListener.prototype, 'isWorkingSince');
    const refuseNew = vi.spyOn(KvService.prototype, 'refuseNew');
    /**
     * Begins the stop, and waits until the clients' grace period for leaving has ended. Resolves with whether the
     * server then waits for open work.
     */
    const waitsForWork = async (): Promise<boolean> => {
      void server.stop();
      await until(
        'the time to leave to be over',
        () => isWorking.mock.calls.length + refuseNew.mock.calls.length > 0,
      );
      slowedAt = realTime.monotonicNow();
      return isWorking.mock.results[0]?.value === true;
    };
    return { server, session, call, waitsForWork };
  }

  it.each([false, true])(
    'finishes a deletion that runs in batches (its client has disconnected: %s)',
    async (isGone) => {
      const { server, session, call, waitsForWork } = await setUp();
      for (let from = 0; from <= 50_000; from += 128) {
        const success = Array.from({ length: 128 }, (_, at) => ({
          request_put: { key: Buffer.from(`k${from + at}`) },
        }));
        expect(await call('Txn', txnRequest.encodeFramed({ success }))).toBe('0');
      }
      const batches = holdSecondBatch();
      const status = call(
        'DeleteRange',
        deleteRequest.encodeFramed({ key: Buffer.from('A'), range_end: Buffer.from('z') }),
      );
      const store = await batches.held;
      expect(store.machine.store.size).toBeGreaterThan(0);
      if (isGone) session.destroy();
      expect(await waitsForWork()).toBe(true);
      batches.release();
      await server.stop();
      expect(store.machine.store.size).toBe(0);
      if (!isGone) expect(await status).toBe('0');
    },
  );

  it('finishes sending a long HTTP answer that it has already begun', async () => {
    const { server, call, waitsForWork } = await setUp();
    for (let at = 0; at < 12; at++)
      await call('Put', putRequest.encodeFramed({ key: Buffer.of(65 + at), value: Buffer.alloc(1_000_000) }));
    const body = JSON.stringify({ key: btoa('A'), range_end: btoa('z') });
    const response = await fetch(`${server.clientUrl}/v3/kv/range`, { method: 'POST', body });
    expect(await waitsForWork()).toBe(true);
    expect(await response.json()).toMatchObject({ count: '12' });
  });

  it('does not wait for a watch', async () => {
    const { server, waitsForWork } = await setUp();
    const request = get(`${server.clientUrl}/v1/watch?key=k`).on('error', () => undefined);
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    expect(response.resume().statusCode).toBe(200);
    expect(await waitsForWork()).toBe(false);
  });
});

/**
 * Delays the second batch of a deletion. That batch is the third transaction, because a refused attempt to delete the
 * whole range comes before the first batch.
 */
function holdSecondBatch(): { readonly held: Promise<EtcdStore>; readonly release: () => void } {
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  const held = new Promise<EtcdStore>((onHeld) => {
    const transact = vi.spyOn(EtcdStore.prototype, 'transact');
    transact.mockImplementation(async function (this: EtcdStore, transaction, call) {
      if (transact.mock.calls.length === 3) {
        onHeld(this);
        await released;
      }
      return await transactWith((operation) => this.execute(operation, call), transaction);
    });
  });
  return { held, release };
}
