import {
  DEFAULT_LIMITS,
  decodeChanges,
  encodeCommand,
  encodeTransaction,
  encodeWatch,
  stampChecked,
  type Action,
  type KeyChange,
  type Reply,
  type Transaction,
} from '@seaworthy/client/wire';
import { logIndex, term } from '@seaworthy/core';
import { SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { encodeAccess } from '../machine/access/changes.ts';
import { encodeLevel } from '../machine/entries/level.ts';
import { encodeSettings, INITIAL_SETTINGS } from '../machine/entries/settings.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { FakeNode } from '../testing/fake-node.ts';
import { KvService } from './kv-service.ts';

/*
 * These tests check this store for the bugs that are listed in the track record of etcd's robustness tests. The numbers
 * in the titles are etcd's issue numbers. The bugs that concern Raft (14370, 18055 and 20418) are covered by the
 * scenarios of `@seaworthy/core` instead.
 */

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
const NO_SESSION = { session: 0, sequence: 0, floor: 0 };
const put = (key: string, value: string, lease = 0): Action => ({
  do: 'put',
  key: bytes(key),
  value: bytes(value),
  lease,
  previous: false,
});
const remove = (key: string): Action => ({
  do: 'delete',
  range: { key: bytes(key), end: null },
  previous: true,
});
const compact = (revision: number): Action => ({ do: 'compact', revision });

function command(transaction: Partial<Transaction>, mark = NO_SESSION, time = 0): Uint8Array {
  const body = encodeTransaction({ if: [], then: [], else: [], ...transaction });
  const encoded = encodeCommand({ op: 'txn', body }, mark);
  new DataView(encoded.buffer).setFloat64(8, time, true);
  return encoded;
}

/** A log with every kind of command, many of which are refused. */
function someLog(seed: number): Uint8Array[] {
  const random = new SeededRandom(seed);
  const key = (): string => `k${random.below(12)}`;
  const value = (): string => 'v'.repeat(random.below(random.below(8) === 0 ? 40_000 : 300));
  const log = [encodeLevel(2), encodeSettings({ ...INITIAL_SETTINGS, historyMs: 400, historyBytes: 50_000 })];
  const session = log.push(encodeCommand({ op: 'open-session' }));
  for (let time = 1; log.length < 160; time += random.below(40)) {
    const chosen: readonly (() => Action)[] = [
      () => put(key(), value()),
      () => put(key(), value(), 1 + random.below(3)),
      () => remove(key()),
      () => ({ do: 'add', key: bytes('n'), amount: random.below(9) }),
      () => ({ do: 'grant', lease: 0, ttlMs: 1 + random.below(300) }),
      () => ({ do: 'renew', lease: 1 + random.below(3) }),
      () => compact(random.below(time)),
      () => ({
        do: 'get',
        range: { key: bytes('k'), end: bytes('l') },
        limit: 0,
        revision: random.below(time),
        reverse: false,
        want: 'keys',
      }),
    ];
    const then = Array.from({ length: 1 + random.below(3) }, () =>
      (chosen[random.below(chosen.length)] as () => Action)(),
    );
    const sequence = 1 + random.below(30);
    const mark = random.below(3) === 0 ? { session, sequence, floor: 1 } : NO_SESSION;
    log.push(command({ then }, mark, random.below(5) === 0 ? 0 : time));
  }
  return log;
}

function apply(machine: KvStateMachine, log: readonly Uint8Array[], from: number, to: number): Reply[] {
  const entries = log
    .slice(from, to)
    .map((data, at) => ({ index: logIndex(from + at + 1), term: term(1), kind: 'command' as const, data }));
  return machine.apply(entries).flat();
}

const replica = (secret: number): KvStateMachine => new KvStateMachine([secret, secret], { spareBytes: 0 });

describe('replicas that crash at any point', () => {
  it('13766, 14685, 17780, 18667: come back with the same revisions, answers and history as replicas that did not crash', async () => {
    for (let seed = 1; seed <= 12; seed++) {
      const log = someLog(seed);
      const random = new SeededRandom(seed);
      const steady = replica(1);
      const expected = apply(steady, log, 0, log.length);
      let crashing = replica(2);
      const given: Reply[] = [];
      for (let at = 0; at < log.length;) {
        const next = Math.min(log.length, at + 1 + random.below(20));
        given.push(...apply(crashing, log, at, next));
        at = next;
        if (random.below(2) === 0) continue;
        const snapshot = crashing.snapshot();
        // The snapshot holds the state as of the call, whatever is applied before it is read.
        const doomed = Math.min(log.length, at + random.below(10));
        apply(crashing, log, at, doomed);
        const restored = replica(3 + at);
        await restored.restore(snapshot);
        crashing = restored;
      }
      expect(given).toEqual(expected);
      expect(crashing.hash()).toBe(steady.hash());
      expect(crashing.store.historyBytes).toBe(steady.store.historyBytes);
    }
  });
});

describe('replicas that are sent a snapshot', () => {
  it('14571: refuse and apply the same commands as the other replicas once access control is on', async () => {
    const checked = command({ then: [put('b', '1')] });
    stampChecked(checked);
    const before = [
      encodeLevel(4),
      encodeAccess({ do: 'set-user', name: 'root', password: 'hash', roles: ['root'] }),
      encodeAccess({ do: 'enable' }),
    ];
    const log = [...before, command({ then: [put('a', '1')] }), checked];
    const [steady, late] = [replica(1), replica(2)];
    apply(steady, log, 0, before.length);
    await late.restore(steady.snapshot());
    const replies = apply(late, log, before.length, log.length);
    expect(replies.map(({ ok }) => ok)).toEqual([false, true]);
    expect(replies).toEqual(apply(steady, log, before.length, log.length));
    expect(late.access.rightsOf('root')?.isRoot).toBe(true);
    expect(late.hash()).toBe(steady.hash());
  });

  it('20271: correctly finish a snapshot of their own that they were writing at the time', async () => {
    const log = someLog(1);
    const [ahead, behind, copy] = [replica(1), new KvStateMachine([2, 2], { chunkBytes: 64 }), replica(3)];
    apply(ahead, log, 0, 120);
    apply(behind, log, 0, 60);
    const expected = behind.hash();
    let pieces = 0;
    async function* interrupted(): AsyncIterable<Uint8Array> {
      for await (const piece of behind.snapshot()) {
        yield piece;
        if (++pieces > 1) continue;
        await behind.restore(ahead.snapshot());
        for (const machine of [ahead, behind]) apply(machine, log, 120, log.length);
      }
    }
    await copy.restore(interrupted());
    expect(pieces).toBeGreaterThan(2);
    expect([copy.hash(), behind.hash()]).toEqual([expected, ahead.hash()]);
  });
});

function setUp() {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  const options = { stateMachine: machine, clock, limits: DEFAULT_LIMITS, settings: INITIAL_SETTINGS };
  const service = new KvService({ ...options, findUrl: () => null });
  service.attach(new FakeNode(machine, clock));
  clock.runDeferred();
  const run = (...then: Action[]): void => {
    service.execute(command({ then }), () => undefined, { caller: 'trusted' });
    clock.runDeferred();
  };
  return { clock, machine, service, run };
}

/** A watcher that resumes as a client does, from the revision after its last answer. */
class Watcher {
  readonly events: string[] = [];
  readonly marks: number[] = [];
  refusal: string | null = null;
  next: number;
  readonly #service: KvService;

  constructor(service: KvService, next: number) {
    this.#service = service;
    this.next = next;
    this.ask();
  }

  ask(): void {
    const range = { key: bytes('a'), end: bytes('z') };
    const request = { range, since: this.next, waitMs: 1_000, previous: false, only: 'all' as const };
    this.#service.execute(
      encodeCommand({ op: 'watch', body: encodeWatch(request) }),
      (reply) => {
        if (!reply.ok) {
          this.refusal = `${reply.refusal.code} ${reply.refusal.since ?? ''}`;
          return;
        }
        const { revision, result = new Uint8Array(0) } = reply.answer;
        this.events.push(...decodeChanges(result).map(describeChange));
        this.marks.push(revision);
        this.next = revision + 1;
        this.ask();
      },
      { caller: 'trusted' },
    );
  }
}

function describeChange({ item }: KeyChange): string {
  const key = Buffer.from(item.key).toString();
  return `${item.modRevision} ${key}${item.version === 0 ? ' deleted' : ''}`;
}

describe('watches', () => {
  it('15220: get a progress notification only after all events up to its revision', () => {
    const { clock, service, run } = setUp();
    const watcher = new Watcher(service, 1);
    for (let round = 1; round <= 50; round++) {
      run(put(round % 3 === 0 ? 'a' : 'Z', 'x'));
      clock.advance(round * 37);
      const told = watcher.events.map((event) => Number.parseInt(event));
      const due = Array.from({ length: Math.floor(round / 3) }, (_, each) => 3 * (each + 1));
      expect(told).toEqual(due.filter((revision) => revision <= Math.max(0, ...watcher.marks)));
    }
    expect(watcher.marks).toEqual([...watcher.marks].sort((a, b) => a - b));
  });

  it('15271, 20221: wait if the member has not reached their start revision, and receive no earlier events', () => {
    const { service, run } = setUp();
    for (const _ of [1, 2, 3]) run(put('a', 'x'));
    const watcher = new Watcher(service, 6);
    for (const _ of [4, 5]) run(put('a', 'x'));
    expect([watcher.events, watcher.marks]).toEqual([[], []]);
    run(put('a', 'x'));
    expect(watcher.events).toEqual(['6 a']);
  });

  it('17247: receive every change of a transaction once', () => {
    const { service, run } = setUp();
    run(put('a', '1'), put('b', '1'));
    const watcher = new Watcher(service, 1);
    run(remove('a'), put('b', '2'), put('c', '1'), {
      do: 'choose',
      if: [],
      then: [put('d', '1')],
      else: [put('e', '1')],
    });
    expect(watcher.events).toEqual(['1 a', '1 b', '2 a deleted', '2 b', '2 c', '2 d']);
  });

  it('17529: lose no event when there are more than fit into one answer', () => {
    const { clock, service, run } = setUp();
    const large = 'x'.repeat(100_000);
    const watcher = new Watcher(service, 1);
    for (let round = 0; round < 60; round++)
      service.execute(command({ then: [put(`k${round}`, large)] }), () => undefined, { caller: 'trusted' });
    clock.runDeferred();
    run(put('last', ''));
    clock.runDeferred();
    expect(watcher.events).toHaveLength(61);
    expect(watcher.marks.length).toBeGreaterThan(5);
    expect(new Set(watcher.events).size).toBe(61);
  });

  it('18089, 19179: either receive a deletion at the compacted revision, or are told that it is lost', () => {
    const { service, run } = setUp();
    run(put('a', '1'));
    run(remove('a'));
    run(put('b', '1'));
    run(compact(1));
    expect(new Watcher(service, 2).events).toEqual(['2 a deleted', '3 b']);
    run(compact(2));
    expect(new Watcher(service, 2).events).toEqual(['2 a deleted', '3 b']);
    run(compact(3));
    const late = new Watcher(service, 2);
    expect([late.events, late.refusal]).toEqual([[], 'compacted 3']);
    expect(new Watcher(service, 3).events).toEqual(['3 b']);
  });
});
