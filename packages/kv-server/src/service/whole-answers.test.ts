import { encodeCommand, encodeTransaction, type Reply } from '@seaworthy/client/wire';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { only } from '../api/shared/store-calls.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { ANONYMOUS, virtualEtcd } from '../testing/etcd-store.ts';
import { Watches } from './watch/watches.ts';

it("the keys of a lease are refused before they are listed if the node's free memory is too small", async () => {
  const { store, service, done } = virtualEtcd();
  await done(store.transact(only({ do: 'grant', lease: 1, ttlMs: 60_000 }), ANONYMOUS));
  for (let at = 0; at < 100; at++) store.machine.store.write(Buffer.alloc(60_000, at), Buffer.alloc(0), 1);
  const query = vi.spyOn(store.machine, 'query');
  const body = encodeTransaction(only({ do: 'lease', lease: 1, keys: true }));
  const listWith = (spareBytes: number): Promise<Reply> => {
    vi.spyOn(service.memoryGuard, 'spareBytes', 'get').mockReturnValue(spareBytes);
    const command = encodeCommand({ op: 'query', body, serializable: true });
    return done(new Promise((respond) => service.execute(command, respond, { caller: 'trusted' })));
  };
  expect(await listWith(20_000_000)).toMatchObject({ refusal: { code: 'busy' } });
  expect(query).not.toHaveBeenCalled();
  expect((await listWith(30_000_000)).ok).toBe(true);
});

it.each([
  [5_000, true],
  [70_000, 'compacted'],
])('a watch waits for the memory for a large revision, but not for ever (%i ms)', (shortMs, expected) => {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  machine.store.keepHistory();
  machine.store.write(Buffer.of(1), Buffer.alloc(5_000_000), 0);
  const watches = new Watches(clock, machine, undefined, undefined, () => clock.monotonicNow() > shortMs);
  const heard: (boolean | string)[] = [];
  const range = { key: Buffer.of(1), end: null };
  watches.watch({ range, since: 1, waitMs: 30_000, previous: false, only: 'all' }, (reply) =>
    heard.push(reply.ok ? reply.answer.succeeded : reply.refusal.code),
  );
  expect(heard).toEqual([]);
  clock.advance(shortMs + 1_000);
  expect(heard).toEqual([expected]);
});
