import { logIndex, nodeId, term, type StoredLog } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { MemorySnapshotStore, SeededRandom } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { loadIdentity } from './load-identity.ts';
import { MemberRecordStore, type Note } from './member-record-store.ts';
import type { MemberIdentity } from './member-record.ts';
import { memoryNote } from './memory-note.test.support.ts';
import { readStoredState, type StoredState } from './stored-state.ts';

const EMPTY_LOG: StoredLog = {
  hardState: { term: term(0), votedFor: null },
  base: { index: logIndex(0), term: term(0) },
  entries: [],
};
const REPAIRED_LOG: StoredLog = { ...EMPTY_LOG, lost: { term: term(1), last: null } };

function stateOf(log: StoredLog): Promise<StoredState> {
  return readStoredState(async () => log, new MemorySnapshotStore());
}

/** Simulates one start of n1, whose options list three members. */
async function load(note: Note, stored: StoredState): Promise<MemberIdentity | null> {
  const random = new SeededRandom(1);
  const options = {
    name: 'n1',
    address: () => 'n1:1',
    listed: new Map(['n1', 'n2', 'n3'].map((name) => [name, `${name}:1`])),
    adoptsLegacyData: true,
    random,
    record: await MemberRecordStore.open(note, random),
  };
  return await loadIdentity(options as unknown as Parameters<typeof loadIdentity>[0], stored);
}

describe('a log that is empty after its repair (isRepairedToNothing)', () => {
  it('does not turn a node that was still waiting to join into a founder', async () => {
    const note = memoryNote();
    expect(await load(note, await stateOf(EMPTY_LOG))).toBeNull();
    expect(await load(note, await stateOf(REPAIRED_LOG))).toBeNull();
  });

  it('is adopted as data of release 0.1.0 if the directory had no member record', async () => {
    expect(await load(memoryNote(), await stateOf(REPAIRED_LOG))).toMatchObject({ id: 'n1', identity: '' });
  });
});

it('a node adopts data of release 0.1.0 even if its list still names a removed member', async () => {
  const stored = {
    ...(await stateOf(EMPTY_LOG)),
    isBlank: false,
    configuration: configuration(['n1', 'n2'].map(nodeId)),
  };
  expect((await load(memoryNote(), stored))?.founders).toEqual({ n1: '', n2: '' });
});
