import {
  decodeOutcomes,
  encodeCommand,
  encodeTransaction,
  type Action,
  type Answer,
  type Reply,
} from '@seaworthy/client/wire';
import { logIndex, term } from '@seaworthy/core';
import { BLIND_MARGIN, floorAt } from '@seaworthy/replica/internal';
import { describe, expect, it } from 'vitest';

import { KvStateMachine } from '../kv-state-machine.ts';
import { encodeLevel } from './level.ts';
import { encodeSuccession } from './succession.ts';

const MONDAY = floorAt(1_800_000_000_000, 0);
const A_SECOND = floorAt(1_800_000_001_000, 0) - MONDAY;
const KEY = Buffer.from('k');

function apply(machine: KvStateMachine, data: Uint8Array): Reply {
  const entry = { index: logIndex(machine.lastIndex + 1), term: term(1), kind: 'command', data } as const;
  return machine.apply([entry])[0]?.[0] as Reply;
}

function answerOf(reply: Reply): Answer {
  if (!reply.ok) throw new Error(reply.refusal.code);
  return reply.answer;
}

function run(machine: KvStateMachine, action: Action): Answer {
  const body = encodeTransaction({ if: [], then: [action], else: [] });
  return answerOf(apply(machine, encodeCommand({ op: 'txn', body })));
}

function leaseIn({ result = new Uint8Array(0) }: Answer): { readonly lease: number; readonly ttlMs: number } {
  const [outcome] = decodeOutcomes(result);
  if (outcome?.did !== 'lease') throw new Error('expected a lease');
  return outcome;
}

const put = (lease: number): Action => ({ do: 'put', key: KEY, value: KEY, lease, previous: false });

/** Makes the state machine issue a new session id, a new lease id and a new revision, and returns them. */
function numbersOf(machine: KvStateMachine): readonly number[] {
  const { session } = answerOf(apply(machine, encodeCommand({ op: 'open-session' })));
  const { lease } = leaseIn(run(machine, { do: 'grant', lease: 0, ttlMs: 5_000 }));
  return [session, lease, run(machine, put(lease)).revision];
}

async function copyOf(machine: KvStateMachine): Promise<KvStateMachine> {
  const copy = new KvStateMachine();
  await copy.restore(machine.snapshot());
  expect(copy.hash()).toBe(machine.hash());
  return copy;
}

async function successorOf(
  machine: KvStateMachine,
  floor: number,
  committed?: number,
): Promise<KvStateMachine> {
  const successor = await copyOf(machine);
  apply(successor, encodeSuccession(floor, committed));
  return await copyOf(successor);
}

function original(): KvStateMachine {
  const machine = new KvStateMachine();
  apply(machine, encodeLevel(4));
  numbersOf(machine);
  return machine;
}

describe('a succession', () => {
  it('issues no revision or id that was already issued by the original cluster or by an earlier successor', async () => {
    const backup = original();
    const first = await successorOf(backup, MONDAY);
    const second = await successorOf(backup, MONDAY + A_SECOND);
    const [third, fourth] = [
      await successorOf(first, MONDAY + 2 * A_SECOND),
      await successorOf(first, MONDAY + 3 * A_SECOND),
    ];
    let highest = 0;
    for (const machine of [backup, first, second, third, fourth]) {
      const numbers = Array.from({ length: 50 }, () => numbersOf(machine)).flat();
      expect(Math.min(...numbers)).toBeGreaterThan(highest);
      highest = Math.max(...numbers);
    }
  });

  it('continues above the highest revision and ids in the data if the clock is behind them', async () => {
    const successor = await successorOf(await successorOf(original(), MONDAY), 0);
    expect(Math.min(...numbersOf(successor))).toBeGreaterThan(MONDAY + BLIND_MARGIN);
  });

  it('ends all sessions, and keeps leases without letting them be renewed', async () => {
    const successor = await successorOf(original(), MONDAY);
    expect([successor.sessions, successor.keys, successor.level]).toEqual([0, 1, 5]);
    expect(leaseIn(run(successor, { do: 'renew', lease: 1 })).ttlMs).toBe(0);
    expect(() => run(successor, put(1))).toThrow('lease_not_found');
    run(successor, { do: 'revoke', lease: 1 });
    expect(successor.keys).toBe(0);
  });

  it("drops the history, and lets a watch begin at the new cluster's first revision", async () => {
    const { store } = await successorOf(original(), MONDAY);
    expect([store.revision, store.changesAfter]).toEqual([MONDAY, MONDAY - 1]);
  });

  it('gives new revisions to changes that may not have been committed, and preserves their order', async () => {
    const machine = original();
    const write = (key: string): Reply =>
      apply(machine, encodeCommand({ op: 'put', key: Buffer.from(key), value: KEY }));
    for (const key of ['kept', 'changed', 'deleted']) write(key);
    const committed = machine.revision;
    write('new');
    apply(machine, encodeCommand({ op: 'delete', key: Buffer.from('deleted') }));
    write('changed');
    run(machine, put(1));

    const successor = await successorOf(machine, MONDAY, committed);
    const stateOf = (key: string): unknown => successor.get(Buffer.from(key)).current;
    expect(['kept', 'new', 'deleted', 'changed', 'k'].map(stateOf)).toMatchObject([
      { createRevision: 2, modRevision: 2, version: 1 },
      { createRevision: MONDAY, modRevision: MONDAY, version: 1 },
      null,
      { createRevision: 3, modRevision: MONDAY + 2, version: 2 },
      { createRevision: 1, modRevision: MONDAY + 3, version: 2 },
    ]);
    expect([successor.revision, successor.store.changesAfter]).toEqual([MONDAY + 4, MONDAY + 3]);
    expect(successor.liveBytes).toBe(machine.liveBytes);
    run(successor, { do: 'revoke', lease: 1 });
    expect(stateOf('k')).toBeNull();
  });

  it('does not renumber revisions that precede an earlier succession', async () => {
    const successor = await successorOf(await successorOf(original(), MONDAY, 0), MONDAY + A_SECOND, 0);
    expect(successor.get(KEY).current?.modRevision).toBe(MONDAY);
    expect(successor.revision).toBe(MONDAY + A_SECOND + 1);
  });

  it('accepts the data of the first release', async () => {
    const machine = new KvStateMachine();
    apply(machine, encodeCommand({ op: 'put', key: KEY, value: KEY }));
    const successor = await successorOf(machine, MONDAY);
    expect(successor.get(KEY)).toMatchObject({ revision: MONDAY, current: { modRevision: 1 } });
    expect(numbersOf(successor)).toEqual([MONDAY + 1, MONDAY + 1, MONDAY + 1]);
  });
});

it.each([
  [4, 3],
  [5, 2],
])('at level %i, a compaction at revision 3 keeps the changes after revision %i', async (level, kept) => {
  const machine = new KvStateMachine();
  apply(machine, encodeLevel(level));
  for (let count = 0; count < 4; count++) run(machine, put(0));
  run(machine, { do: 'compact', revision: 3 });
  const { store } = await copyOf(machine);
  expect([store.since, store.changesAfter]).toEqual([3, kept]);
});
