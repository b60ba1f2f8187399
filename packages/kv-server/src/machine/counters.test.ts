import {
  decodeReply,
  decodeTransaction,
  encodeAnswer,
  encodeCommand,
  WireError,
} from '@seaworthy/client/wire';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { bodyOf, bytes, editedSnapshot, put, Replica } from '../testing/replica.ts';
import { encodeLevel } from './entries/level.ts';
import { KeyValueStore } from './keys/key-value-store.ts';
import { PageMemory } from './keys/page-memory.ts';
import { bornAt, MAX_VERSION } from './keys/record-page.ts';
import { RecordPages } from './keys/record-pages.ts';
import { KvStateMachine } from './kv-state-machine.ts';
import { RECORD } from './snapshot/snapshot-records.ts';

const KEY = bytes('k');

async function restored(chunks: AsyncIterable<Uint8Array>): Promise<KvStateMachine> {
  const machine = new KvStateMachine();
  await machine.restore(chunks);
  return machine;
}

describe('an overlong number', () => {
  /** A number that is encoded as one byte. No other byte of these transactions has this value. */
  const MARK = 77;
  const overlong = (body: Uint8Array): Uint8Array =>
    Uint8Array.from(
      [...body].flatMap((byte) => (byte === MARK ? [...Array<number>(150).fill(128), 1] : byte)),
    );
  const get = { do: 'get', range: { key: KEY, end: null }, reverse: false, want: 'values' } as const;

  it.each([
    ['the time of a lease', [{ do: 'grant', lease: 5, ttlMs: MARK }, put('b', '', 5)]],
    ['the id of a lease', [{ do: 'grant', lease: MARK, ttlMs: 9 }, put('b', '', MARK)]],
    ['a revision', [{ ...get, limit: 0, revision: MARK }]],
    ['a limit', [{ ...get, limit: MARK, revision: 0 }]],
    ['a compaction', [{ do: 'compact', revision: MARK }]],
    ['a renewal', [{ do: 'renew', lease: MARK }]],
  ] as const)('is refused in a request, and is harmless in an existing log: %s', async (_, actions) => {
    const body = overlong(bodyOf(put('a'), ...actions));
    expect(() => decodeTransaction(body)).toThrow(WireError);
    const replica = new Replica(4);
    replica.do(put('k', 'x'.repeat(20_000)));
    replica.do(put('k'));
    replica.do({ do: 'compact', revision: 2 }, put('other'));
    const reply = replica.transact(body);
    expect(reply.ok && decodeReply(encodeAnswer(reply.answer))).toMatchObject({ answer: { revision: 4 } });
    expect((await restored(replica.machine.snapshot())).hash()).toBe(replica.machine.hash());
  });

  it('gives the same state whether it is read from a snapshot or from the log', async () => {
    const replica = new Replica(4);
    replica.transact(overlong(bodyOf({ do: 'grant', lease: MARK, ttlMs: MARK }, put('k', '', MARK))));
    const snapshot = editedSnapshot(replica.machine, (records) => {
      for (const { type, body } of records) {
        if (type === RECORD.lease) for (const at of [0, 8, 16]) body.writeDoubleLE(NaN, at);
        if (type === RECORD.change) body.writeDoubleLE(NaN, 32);
      }
    });
    expect((await restored(snapshot)).hash()).toBe(replica.machine.hash());
  });
});

describe('the version of a key', () => {
  function replicaAt(version: number): Replica {
    const replica = new Replica(1);
    replica.machine.store.skipTo(version);
    replica.machine.store.restore({
      ...bornAt(1, 0),
      modRevision: version,
      version,
      keyLength: 1,
      keyAndValue: KEY,
    });
    replica.apply(encodeLevel(4));
    return replica;
  }

  it('continues beyond 32 bits, including in answers and snapshots', async () => {
    const replica = replicaAt(2 ** 32 - 1);
    replica.do(put('k'));
    replica.do(put('k'));
    const answer = encodeAnswer((await restored(replica.machine.snapshot())).get(KEY));
    expect(decodeReply(answer)).toMatchObject({ answer: { current: { version: 2 ** 32 + 1 } } });
  });

  it('makes puts fail once it has reached its maximum', () => {
    const replica = replicaAt(MAX_VERSION);
    const answer = encodeAnswer(replica.machine.get(KEY));
    expect(decodeReply(answer)).toMatchObject({ answer: { current: { version: MAX_VERSION } } });
    expect(replica.do(put('k'))).toBe('number_too_large');
    const single = replica.apply(encodeCommand({ op: 'put', key: KEY, value: KEY }));
    expect(single).toMatchObject([{ refusal: { code: 'number_too_large' } }]);
    expect(replica.do({ do: 'delete', range: { key: KEY, end: null }, previous: false })).toMatchObject([
      { deleted: 1 },
    ]);
  });

  it('marks the key as deleted if it has wrapped around to 0 in a snapshot', async () => {
    const replica = replicaAt(2 ** 32 - 1);
    replica.do(put('k', 'v'));
    const snapshot = editedSnapshot(replica.machine, (records) => records.at(-1)?.body.writeDoubleLE(0, 16));
    expect((await restored(snapshot)).keys).toBe(0);
  });
});

it('the store can read records whose locations need more than 32 bits', () => {
  // Each large record gets a page of its own. The filler pages only serve to use up page numbers, so they all share one
  // buffer.
  const value = new Uint8Array(65_600);
  const shared = new ArrayBuffer(65_664);
  const records = new RecordPages(Infinity);
  const allocate = vi.spyOn(PageMemory.prototype, 'allocate').mockReturnValue(shared);
  onTestFinished(() => allocate.mockRestore());
  for (let page = 0; page < 2 ** 17; page++) records.add(bornAt(1, 0), 1, [value]);
  allocate.mockRestore();
  const store = new KeyValueStore([1, 2], 0, records);
  store.keepHistory();
  for (const fill of [1, 2]) store.write(KEY, value.fill(fill), 0);
  const number = store.keys.find(store.keys.hashOf(KEY), KEY) as number;
  expect(store.keys.locationOf(number)).toBeGreaterThan(2 ** 32);
  expect(store.get(KEY)?.value[0]).toBe(2);
  expect(store.itemAt(store.locationAt(number, 1) as number).value[0]).toBe(1);
  expect(store.itemAt(store.journal.previousAt(1) - 1).value[0]).toBe(1);
});
