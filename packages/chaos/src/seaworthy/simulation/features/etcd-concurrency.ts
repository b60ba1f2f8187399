import { isSeaworthyError, SeaworthyError } from '@seaworthy/client';

import { rangeOf, toBase64, type EtcdGateway } from './etcd-gateway.ts';
import { attempt, type Host } from './host.ts';
import type { HeldLease, HeldLock } from './store-client.ts';

const RENEWALS = 3;
const RETRY_MS = 300;

/** Grants a lease and renews it until it is disposed of, like `concurrency.Session` in etcd's Go client. */
export async function etcdSession(host: Host, gateway: EtcdGateway, ttlMs: number): Promise<HeldLease> {
  const requestedMs = host.nowMs;
  const call = await gateway.underOneLogin();
  const { ID } = await call('lease/grant', { TTL: Math.ceil(ttlMs / 1_000) });
  const ended = new AbortController();
  const endAfter = (sentMs: number): (() => void) =>
    host.clock.schedule(sentMs + ttlMs - host.nowMs, () => ended.abort());
  let cancelEnd = endAfter(requestedMs);
  host.spawn(`the renewal of lease ${ID}`, async () => {
    await host.wait(ttlMs / RENEWALS);
    while (!ended.signal.aborted) {
      const sentMs = host.nowMs;
      const answer = await attempt(call('lease/keepalive', { ID }));
      if (isSeaworthyError(answer) && answer.code === 'unauthenticated') return ended.abort(answer);
      if (!isSeaworthyError(answer)) {
        if (answer.TTL === undefined) return ended.abort();
        cancelEnd();
        cancelEnd = endAfter(sentMs);
      }
      await host.wait(isSeaworthyError(answer) ? RETRY_MS : ttlMs / RENEWALS);
    }
  });
  const dispose = async (): Promise<void> => {
    ended.abort();
    await attempt(gateway.call('lease/revoke', { ID }));
  };
  return { id: Number(ID), signal: ended.signal, dispose };
}

/** Acquires a lock like `concurrency.Mutex` of etcd's Go client: the session with the oldest key holds it. */
export async function etcdMutex(gateway: EtcdGateway, session: HeldLease, name: string): Promise<HeldLock> {
  const key = `${name}/${session.id.toString(16)}`;
  const own = { key: toBase64(key) };
  try {
    const { header } = await gateway.call('kv/txn', {
      compare: [{ ...own, target: 'CREATE', create_revision: 0 }],
      success: [{ request_put: { ...own, lease: String(session.id) } }],
    });
    const created = Number(header.revision);
    await waitForDeletions(gateway, name, created - 1, session.signal);
    const { kvs } = await gateway.call('kv/range', own);
    if (kvs === undefined) throw new SeaworthyError('lease_not_found', `${key} is gone`);
    return { key, token: created - 1, signal: session.signal, dispose: () => session.dispose() };
  } catch (error) {
    await session.dispose();
    throw error;
  }
}

/** Waits until all keys of the lock that were created at or before `revision` have been deleted. */
async function waitForDeletions(
  gateway: EtcdGateway,
  name: string,
  revision: number,
  ended: AbortSignal,
): Promise<void> {
  const last = { sort_target: 'CREATE', sort_order: 'DESCEND', max_create_revision: revision, limit: 1 };
  for (;;) {
    const { header, kvs: [before] = [] } = await gateway.call('kv/range', {
      ...rangeOf(`${name}/`),
      ...last,
    });
    if (ended.aborted)
      throw new SeaworthyError('lease_not_found', `the session ended before ${name} was free`);
    if (before === undefined) return;
    const over = new AbortController();
    const stop = (): void => over.abort();
    ended.addEventListener('abort', stop);
    await gateway
      .watch({ key: before.key }, Number(header.revision), over.signal, ({ type }) => {
        if (type === 'DELETE') stop();
      })
      .finally(() => ended.removeEventListener('abort', stop));
  }
}
