import { VirtualClock } from '@seaworthy/core/testing';
import { peekOperation, type Reply } from '@seaworthy/client/wire';
import { expect, it, vi } from 'vitest';

import { alwaysWritable } from '../../admission/semaphore.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import type { KvService } from '../../service/kv-service.ts';
import { refusal, TOO_MANY_WRITES } from '../../service/refusals.ts';
import { settleInVirtualTime } from '../../testing/settle-in-virtual-time.ts';
import type { CallContext } from '../grpc/method.ts';
import { asEtcd } from './cluster.ts';
import { EtcdStore } from './store.ts';

const ANSWER: Reply = { ok: true, answer: { succeeded: true, revision: 5, current: null, session: 0 } };
const BUSY: Reply = { ok: false, refusal: refusal('busy', 'access control was turned on a moment ago') };
const call: CallContext = {
  caller: { door: 'grpc', from: '' },
  needsLeader: false,
  whenWritable: alwaysWritable,
};

/** A store whose service gives these replies, one after the other, and opens no session. */
function setUp(...replies: readonly Reply[]) {
  const clock = new VirtualClock();
  const left = [...replies];
  const service = {
    leader: 'n1',
    startup: { hasHadLeader: true },
    handoverGate: { isClosed: false },
    isFull: () => false,
    execute: (command: Uint8Array, respond: (reply: Reply) => void) =>
      respond(peekOperation(command) === 'open-session' ? BUSY : (left.shift() ?? ANSWER)),
  } as unknown as KvService;
  const location = () => ({ node: 'n1', cluster: 'c', term: 1 });
  const machine = { access: { isOn: false } } as KvStateMachine;
  const store = new EtcdStore({ service, machine, clock, location });
  const settle = (promise: Promise<unknown>) => settleInVirtualTime(clock, promise);
  return { clock, store, settle };
}

const put = { op: 'put', key: Buffer.from('a'), value: Buffer.from('1') } as const;

it('the etcd adapter retries a call if the server is busy only briefly', async () => {
  const { store, settle } = setUp(BUSY, BUSY);
  expect(await settle(store.execute(put, call))).toMatchObject({ revision: 5 });
  const longer = setUp(BUSY, BUSY, BUSY);
  expect(await longer.settle(longer.store.execute(put, call))).toMatchObject({ code: 'resourceExhausted' });
});

it('the etcd adapter stops retrying when the client has given up', async () => {
  const { clock, store, settle } = setUp(
    ...Array.from({ length: 10 }, (): Reply => ({ ok: false, refusal: TOO_MANY_WRITES })),
  );
  const isCancelled = (): boolean => clock.monotonicNow() > 100;
  expect(await settle(store.execute(put, { ...call, isCancelled }))).toMatchObject({
    code: 'deadlineExceeded',
  });
});

it('the etcd adapter does not change users or members if a leader is found only after the deadline', async () => {
  const { clock, store, settle } = setUp();
  const isCancelled = (): boolean => clock.monotonicNow() > 100;
  const change = vi.fn<() => Promise<string>>(() => Promise.resolve('done'));
  for (let count = 0; count < 10; count++) change.mockRejectedValueOnce(refusal('not_leader', 'no leader'));
  expect(await settle(asEtcd(store, { ...call, isCancelled }, change))).toMatchObject({
    code: 'deadlineExceeded',
  });
});

it('the etcd adapter keeps retrying a call that is refused because too many writes are queued', async () => {
  const { store, settle } = setUp(
    ...Array.from({ length: 10 }, (): Reply => ({ ok: false, refusal: TOO_MANY_WRITES })),
  );
  expect(await settle(store.execute(put, call))).toMatchObject({ revision: 5 });
});

it('the etcd adapter waits for a leader long enough for an election, and then gives up', async () => {
  const { clock, store, settle } = setUp();
  let attempts = 0;
  const none = new Error('no leader');
  const lacksLeader = (error: unknown): boolean => error === none;
  const later = (): Promise<string> => (++attempts < 5 ? Promise.reject(none) : Promise.resolve('done'));
  expect(await settle(store.retryWithoutLeader(later, lacksLeader))).toBe('done');
  const begun = clock.monotonicNow();
  expect(await settle(store.retryWithoutLeader(() => Promise.reject(none), lacksLeader))).toBe(none);
  expect(clock.monotonicNow() - begun).toBeGreaterThanOrEqual(7_000);
  // Any other failure is not retried.
  attempts = 0;
  expect([await settle(store.retryWithoutLeader(later, () => false)), attempts]).toEqual([none, 1]);
});
