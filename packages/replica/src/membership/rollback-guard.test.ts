import { nodeId, systemRandom, type NodeEvent, type NodeInspection } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import type { Remedies } from '../util/remedies.ts';
import { NO_MARKS, type CommitMarks } from './commit-marks.ts';
import { MemberRecordStore } from './member-record-store.ts';
import { decodeRecord } from './member-record.ts';
import { memoryNote } from './memory-note.test.support.ts';
import { RollbackGuard } from './rollback-guard.ts';

/** Sets up the idle leader a of a cluster of a and b. It has already stored and sent its marks. */
async function setUp() {
  const clock = new VirtualClock();
  const memory = memoryNote();
  const write = (bytes: Uint8Array): Promise<void> => memory.write(bytes);
  const note = { ...memory, write: vi.fn(write), update: vi.fn(write) };
  const record = await MemberRecordStore.open(note, systemRandom);
  const send = vi.fn(async (_to: string, _marks: CommitMarks) => undefined);
  const isSettled = vi.fn(() => true);
  const onPeriod = vi.fn();
  const remedies = {} as Remedies;
  const guard = new RollbackGuard({
    record,
    clock,
    remedies,
    endOfLog: () => undefined,
    send,
    onPeriod,
    isSettled,
  });
  const view = {
    id: 'a',
    role: 'leader',
    commit: 1,
    durable: 1,
    last: 1,
    configuration: configuration(['a', 'b'].map(nodeId)),
    peers: [{ id: 'b', match: 1, recentlyActive: true }],
  };
  const listeners = new Set<(event: NodeEvent) => void>();
  guard.start({
    inspect: () => ({ view, applied: view.commit, termAt: Math.sign }) as unknown as NodeInspection,
    subscribe: (listener) => (listeners.add(listener), () => void listeners.delete(listener)),
  });
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 200) {
      clock.advance(200);
      await new Promise(setImmediate);
    }
  };
  const commit = (index: number, durable = index): void => {
    Object.assign(view, { commit: index, last: index, durable });
    for (const listener of listeners) listener({ type: 'progress' } as NodeEvent);
  };
  const stored = async () => decodeRecord((await memory.read()) as Uint8Array).marks;
  await pass(2_000);
  vi.clearAllMocks();
  return { guard, record, note, send, onPeriod, isSettled, view, pass, commit, stored };
}

it('the guard sends updated commit marks within a second of a commit, and runs no timer while idle', async () => {
  const { note, send, onPeriod, pass, commit, stored } = await setUp();
  await pass(5_000);
  expect(onPeriod).not.toHaveBeenCalled();
  commit(2);
  await pass(800);
  expect((await stored())?.committed.index).toBe(2);
  expect(send.mock.calls).toEqual([['b', await stored()]]);
  expect(note.write).not.toHaveBeenCalled();
});

it('the guard stores a mark whose entry becomes durable long after the last event', async () => {
  const { view, pass, commit, stored } = await setUp();
  commit(2, 1);
  await pass(5_000);
  view.durable = 2;
  await pass(1_000);
  expect((await stored())?.committed.index).toBe(2);
});

it('the guard stores the marks that a peer reports', async () => {
  const { guard, pass, stored } = await setUp();
  const b = { term: 1, index: 9 } as CommitMarks['committed'];
  guard.check(nodeId('b'), { ...NO_MARKS, stored: { b } });
  await pass(1_000);
  expect((await stored())?.stored['b']).toEqual(b);
});

it.each(['update', 'send'] as const)(
  'the guard retries a failed %s without waiting for another event',
  async (what) => {
    const { note, send, pass, commit } = await setUp();
    const call = what === 'send' ? send : note.update;
    for (let count = 0; count < 3; count++) call.mockRejectedValueOnce(new Error('not now'));
    commit(2);
    await pass(8_000);
    expect(call).toHaveBeenCalledTimes(4);
  },
);

it('the guard keeps its timer running while other periodic work is pending', async () => {
  const { guard, onPeriod, isSettled, pass, commit } = await setUp();
  isSettled.mockReturnValue(false);
  commit(2);
  await pass(5_000);
  guard.stop();
  await pass(2_000);
  expect(onPeriod).toHaveBeenCalledTimes(5);
});

it('the member record is rewritten in full until the revocation of an apply bound has been stored', async () => {
  const { record, note } = await setUp();
  note.write.mockRejectedValueOnce(new Error('full'));
  await expect(
    Promise.all([record.saveApplyBound(undefined, true), record.saveMarks(NO_MARKS)]),
  ).rejects.toThrow('full');
  await record.saveMarks(NO_MARKS);
  expect(note.update).not.toHaveBeenCalled();
  await record.saveApplyBound(undefined, false);
  expect(note.update).toHaveBeenCalledOnce();
});
