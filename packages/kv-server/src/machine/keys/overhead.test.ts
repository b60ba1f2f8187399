import { encodeCommand, encodeTransaction, type Action, type Reply } from '@seaworthy/client/wire';
import { logIndex, term } from '@seaworthy/core';
import { describe, expect, it } from 'vitest';

import { encodeLevel } from '../entries/level.ts';
import { encodeSettings, INITIAL_SETTINGS, type Settings } from '../entries/settings.ts';
import { KvStateMachine } from '../kv-state-machine.ts';
import { KEY_OVERHEAD_BYTES, keyOverhead, LEASE_OVERHEAD_BYTES } from './overhead.ts';

const NOTHING = new Uint8Array(0);
const put = (key: string, lease = 0): Action => ({
  do: 'put',
  key: Buffer.from(key),
  value: NOTHING,
  lease,
  previous: false,
});
const remove = (key: string): Action => ({
  do: 'delete',
  range: { key: Buffer.from(key), end: null },
  previous: false,
});
const grant = (lease: number): Action => ({ do: 'grant', lease, ttlMs: 1_000 });

function apply(machine: KvStateMachine, data: Uint8Array): Reply {
  const entry = { index: logIndex(machine.lastIndex + 1), term: term(1), kind: 'command' as const, data };
  return machine.apply([entry])[0]?.[0] as Reply;
}

function machineWith(settings: Partial<Settings>): KvStateMachine {
  const machine = new KvStateMachine();
  apply(machine, encodeLevel(5));
  apply(machine, encodeSettings({ ...INITIAL_SETTINGS, ...settings }));
  return machine;
}

async function restored(machine: KvStateMachine): Promise<KvStateMachine> {
  const copy = new KvStateMachine();
  await copy.restore(machine.snapshot());
  return copy;
}

const codeOf = (reply: Reply): string => (reply.ok ? 'ok' : reply.refusal.code);

function run(machine: KvStateMachine, ...then: Action[]): string {
  const body = encodeTransaction({ if: [], then, else: [] });
  return codeOf(apply(machine, encodeCommand({ op: 'txn', body })));
}

describe('a quota that counts overhead', () => {
  const settings = { quotaBytes: 2 * (KEY_OVERHEAD_BYTES + 1), quotaCountsOverhead: true };

  it('refuses tiny keys once it is full, and accepts them again after a deletion', () => {
    const machine = machineWith(settings);
    const actions = [put('a'), put('b'), put('c'), put('a'), remove('a'), put('c'), put('a')];
    expect(actions.map((action) => run(machine, action)).join(' ')).toBe(
      'ok ok quota_exceeded ok ok ok quota_exceeded',
    );
    expect(machine.store.isFull).toBe(true);
  });

  it('ignores the overhead under the settings of an old log', () => {
    const machine = machineWith({ quotaBytes: settings.quotaBytes });
    expect(run(machine, put('a'), put('b'), put('c'), grant(1))).toBe('ok');
    expect(machine.store.quotaUsedBytes).toBe(3);
  });

  it('counts leases and their keys consistently across rollbacks and restores', async () => {
    const quotaBytes = LEASE_OVERHEAD_BYTES + 2 + keyOverhead(1, 1) + keyOverhead(1, 0);
    const machine = machineWith({ ...settings, quotaBytes });
    expect(run(machine, grant(1), put('a', 1), put('b', 1))).toBe('quota_exceeded');
    expect(machine.store.quotaUsedBytes).toBe(0);
    expect(run(machine, grant(2), put('b', 2))).toBe('ok');
    expect(run(machine, { do: 'revoke', lease: 2 })).toBe('ok');
    expect(run(machine, grant(1), put('a', 1), put('b'))).toBe('ok');
    for (const replica of [await restored(machine), machine]) {
      expect(replica.store.quotaUsedBytes).toBe(quotaBytes);
      expect(run(replica, grant(3))).toBe('quota_exceeded');
      expect(run(replica, put('b', 1))).toBe('quota_exceeded');
      expect(run(replica, { do: 'renew', lease: 1 }, put('a', 1))).toBe('ok');
      expect(run(replica, { do: 'revoke', lease: 1 }, remove('b'))).toBe('ok');
      expect(replica.store.quotaUsedBytes).toBe(0);
    }
  });
});

describe('the memory for answers', () => {
  const key = Buffer.from('k');
  /** Sends a compare-and-set that fails, so that its answer contains the current value. */
  const mismatch = (machine: KvStateMachine, session: number, sequence: number, floor = 1): string =>
    codeOf(
      apply(
        machine,
        encodeCommand({ op: 'cas', key, expected: null, value: NOTHING }, { session, sequence, floor }),
      ),
    );

  function setUp(): { machine: KvStateMachine; sessions: [number, number, number] } {
    const machine = machineWith({ maxAnswerMemoryBytes: 55_000 });
    apply(machine, encodeCommand({ op: 'put', key, value: new Uint8Array(10_000) }));
    const open = (): number => {
      apply(machine, encodeCommand({ op: 'open-session' }));
      return machine.lastIndex;
    };
    return { machine, sessions: [open(), open(), open()] };
  }

  it('is limited by expiring the oldest session that keeps many answers', async () => {
    const { machine, sessions } = setUp();
    const [modest, old, young] = sessions;
    mismatch(machine, modest, 1);
    for (const session of [old, young]) for (const sequence of [1, 2]) mismatch(machine, session, sequence);
    for (const replica of [await restored(machine), machine]) {
      expect(replica.sessions).toBe(3);
      mismatch(replica, young, 3);
      expect(sessions.map((session) => mismatch(replica, session, 1))).toEqual([
        'ok',
        'session_expired',
        'ok',
      ]);
    }
  });

  it('is released when answers are acknowledged or sessions are closed', () => {
    const { machine, sessions } = setUp();
    for (let sequence = 1; sequence <= 20; sequence++)
      for (const session of sessions) expect(mismatch(machine, session, sequence, sequence)).toBe('ok');
    const [first, ...others] = sessions;
    for (const session of others)
      apply(machine, encodeCommand({ op: 'close-session' }, { session, sequence: 0, floor: 0 }));
    for (let sequence = 21; sequence <= 24; sequence++) mismatch(machine, first, sequence, 20);
    expect(machine.sessions).toBe(1);
  });
});
