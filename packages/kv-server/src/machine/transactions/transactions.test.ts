import { encodeCommand, decodeOutcomes, encodeTransaction } from '@seaworthy/client/wire';
import type {
  Action,
  Comparison,
  ErrorCode,
  KeyRange,
  Outcome,
  Reply,
  Transaction,
} from '@seaworthy/client/wire';
import { logIndex, term } from '@seaworthy/core';
import { describe, expect, it } from 'vitest';

import { encodeLevel } from '../entries/level.ts';
import { encodeSettings, INITIAL_SETTINGS, type Settings } from '../entries/settings.ts';
import { KvStateMachine } from '../kv-state-machine.ts';

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
const text = (value: Uint8Array | undefined): string => Buffer.from(value ?? []).toString();
const one = (key: string): KeyRange => ({ key: bytes(key), end: null });
const between = (key: string, end = ''): KeyRange => ({ key: bytes(key), end: bytes(end) });
const put = (key: string, value: string, lease = 0): Action => ({
  do: 'put',
  key: bytes(key),
  value: bytes(value),
  lease,
  previous: false,
});
const remove = (range: KeyRange): Action => ({ do: 'delete', range, previous: false });
const add = (key: string, amount: number): Action => ({ do: 'add', key: bytes(key), amount });
const read = (range: KeyRange, revision = 0): Action => ({
  do: 'get',
  range,
  limit: 0,
  revision,
  reverse: false,
  want: 'values',
});
const grant = (lease: number, ttlMs: number): Action => ({ do: 'grant', lease, ttlMs });

class Store {
  readonly machine = new KvStateMachine([1, 2], { spareBytes: 0 });
  #index = 0;
  now = 1_000;

  constructor(settings: Partial<Settings> = {}) {
    this.entry(encodeLevel(2));
    this.entry(encodeSettings({ ...INITIAL_SETTINGS, ...settings }));
  }

  /** Continues from the state of another store. */
  follow(other: Store): void {
    this.#index = other.#index;
    this.now = other.now;
  }

  entry(data: Uint8Array): Reply {
    const entry = { index: logIndex(++this.#index), term: term(1), kind: 'command' as const, data };
    return this.machine.apply([entry])[0]?.[0] as Reply;
  }

  run(transaction: Partial<Transaction>, mark = { session: 0, sequence: 0, floor: 0 }): Reply {
    const body = encodeTransaction({ if: [], then: [], else: [], ...transaction });
    const command = encodeCommand({ op: 'txn', body }, mark);
    new DataView(command.buffer).setFloat64(8, this.now, true);
    return this.entry(command);
  }

  do(...then: Action[]): readonly Outcome[] {
    const reply = this.run({ then });
    if (!reply.ok) throw new Error(`${reply.refusal.code}: ${reply.refusal.message}`);
    return decodeOutcomes(reply.answer.result as Uint8Array);
  }

  refused(...then: Action[]): ErrorCode | null {
    const reply = this.run({ then });
    return reply.ok ? null : reply.refusal.code;
  }

  /** All keys and values, as text. */
  all(revision = 0): string {
    const [outcome] = this.do(read(between(''), revision));
    if (outcome?.did !== 'get') throw new Error('no range');
    return outcome.items.map(({ key, value }) => `${text(key)}=${text(value)}`).join(' ');
  }

  tick(ms: number): void {
    this.now += ms;
    this.run({});
  }
}

describe('a transaction', () => {
  it('applies all actions at one revision, and later actions see the effects of earlier ones', () => {
    const store = new Store();
    store.do(put('a', '1'), put('b', '2'));
    expect(store.machine.revision).toBe(1);
    const outcomes = store.do(put('c', '3'), add('n', 5), read(between('a')), remove(between('a', 'c')));
    expect(outcomes[1]).toEqual({ did: 'add', value: 5 });
    expect(outcomes[2]).toMatchObject({ did: 'get', count: 4, next: null });
    expect(outcomes[3]).toMatchObject({ did: 'delete', deleted: 2 });
    expect([store.machine.revision, store.all()]).toEqual([2, 'c=3 n=5']);
    expect(store.all(1)).toBe('a=1 b=2');
  });

  it('evaluates a nested condition on the state before the transaction if `first` is set', () => {
    const store = new Store();
    const isNew: Comparison = { range: one('a'), aspect: 'version', relation: 'equal', operand: 0 };
    const inner = (first: boolean): Action => ({
      do: 'choose',
      first,
      if: [isNew],
      then: [],
      else: [],
    });
    const chosen = store.do(put('a', '1'), inner(true), inner(false));
    expect(chosen.map((outcome) => outcome.did === 'choose' && outcome.succeeded)).toEqual([
      false,
      true,
      false,
    ]);
  });

  it('can keep the value or the lease of an existing key', () => {
    const store = new Store();
    const keep = (value: boolean, lease: boolean): Action => ({
      ...(put('a', 'new', 0) as Extract<Action, { do: 'put' }>),
      keeps: { value, lease },
    });
    expect(store.run({ then: [keep(true, true)] })).toMatchObject({ refusal: { code: 'key_not_found' } });
    store.do(grant(7, 60_000), put('a', 'old', 7));
    const now = (): unknown => {
      const [found] = store.do(read(one('a')));
      const item = found?.did === 'get' ? found.items[0] : undefined;
      return [text(item?.value), item?.lease, item?.version];
    };
    store.do(keep(true, true));
    expect(now()).toEqual(['old', 7, 2]);
    store.do(keep(false, true));
    expect(now()).toEqual(['new', 7, 3]);
    store.do(keep(true, false));
    expect(now()).toEqual(['new', 0, 4]);
  });

  it('chooses a branch by its comparisons, also in nested transactions', () => {
    const store = new Store();
    store.do(put('a', '5'));
    const is = (aspect: Comparison['aspect'], operand: Uint8Array | number): Comparison => ({
      range: one('a'),
      aspect,
      relation: 'equal',
      operand,
    });
    const inner: Action = {
      do: 'choose',
      if: [is('version', 2)],
      then: [put('x', '1')],
      else: [put('x', '2')],
    };
    expect(store.run({ if: [is('value', bytes('5')), is('modRevision', 1)], then: [inner] })).toMatchObject({
      answer: { succeeded: true, revision: 2 },
    });
    expect(store.run({ if: [is('lease', 3)], else: [put('a', '6')] })).toMatchObject({
      answer: { succeeded: false, revision: 3 },
    });
    expect(store.all()).toBe('a=6 x=2');
    // For a key that does not exist, all numeric fields are 0, and there is no value.
    const absent = (aspect: Comparison['aspect'], operand: Uint8Array | number): boolean => {
      const reply = store.run({ if: [{ range: one('z'), aspect, relation: 'equal', operand }] });
      return reply.ok && reply.answer.succeeded;
    };
    expect([absent('version', 0), absent('value', bytes(''))]).toEqual([true, false]);
  });

  it('has no effect if one of its actions fails', () => {
    const store = new Store({ valueBytes: 16 });
    store.do(put('a', '1'), put('text', 'abc'), put('many', '9007199254740991'));
    const all = store.all();
    const first = [put('b', '1'), remove(one('a')), grant(7, 1_000), put('c', '1', 7)];
    const append = (value: string): Action => ({
      do: 'append',
      key: bytes('text'),
      value: bytes(value),
      previous: false,
    });
    expect(store.refused(...first, add('text', 1))).toBe('not_a_number');
    expect(store.refused(...first, add('many', 1))).toBe('number_too_large');
    expect(store.refused(...first, append('12345678901234'))).toBe('value_too_large');
    expect(store.refused(...first, put('b', '2'))).toBe('changed_twice');
    expect(store.refused(...first, remove(between('')))).toBe('changed_twice');
    expect(store.refused(...first, put('d', '1', 8))).toBe('lease_not_found');
    expect(store.refused(...first, grant(7, 5))).toBe('lease_exists');
    expect(store.refused(...first, read(one('a'), 99))).toBe('future_revision');
    expect([store.all(), store.machine.revision, store.machine.leases]).toEqual([all, 1, 0]);
  });

  it('is applied only once within a session, and its retries get the original answer', () => {
    const store = new Store();
    const session = store.entry(encodeCommand({ op: 'open-session' }));
    const mark = { session: session.ok ? session.answer.session : 0, sequence: 1, floor: 1 };
    const first = store.run({ then: [add('n', 1)] }, mark);
    expect(store.run({ then: [add('n', 1)] }, mark)).toEqual(first);
    const refused = store.run({ then: [put('a', '1', 5)] }, { ...mark, sequence: 2 });
    store.do(grant(5, 10_000));
    expect(store.run({ then: [put('a', '1', 5)] }, { ...mark, sequence: 2 })).toEqual(refused);
    expect(store.all()).toBe('n=1');
  });

  it('is refused if it would delete or return too much', () => {
    const store = new Store();
    for (let part = 0; part < 11; part++)
      store.do(...Array.from({ length: 1_000 }, (_, each) => put(`k${part * 1_000 + each}`, '')));
    const reply = store.run({ then: [remove(between('k'))] });
    expect(reply).toMatchObject({ ok: false, refusal: { code: 'transaction_too_large' } });
    expect(store.machine.keys).toBe(11_000);
  });

  it('is refused if it would exceed the quota, but is accepted by a full store if it adds no data', () => {
    const store = new Store({ quotaBytes: 10 });
    store.do(put('a', '1234'), put('b', '1234'));
    expect(store.refused(put('c', ''))).toBe('quota_exceeded');
    const single = encodeCommand({ op: 'put', key: bytes('c'), value: bytes('') });
    expect(store.entry(single)).toMatchObject({ refusal: { code: 'quota_exceeded' } });
    store.do(put('a', '123'));
    store.do(put('c', ''));
    store.do(remove(one('b')));
    expect(store.all()).toBe('a=123 c=');
    // The status reports a full store for as long as it is full.
    const told = (): boolean => store.machine.store.isFull;
    expect([told(), store.refused(put('d', '12345')), told()]).toEqual([false, 'quota_exceeded', true]);
    store.do(put('d', '1'));
    expect(told()).toBe(false);
  });
});

describe('history', () => {
  it('is compacted on request, by age, and by size', () => {
    const store = new Store({ historyMs: 16_000, historyBytes: 100_000 });
    const since = (): number => store.machine.store.since;
    for (const value of ['1', '2', '3', '4']) store.do(put('a', value));
    store.do({ do: 'compact', revision: 2 });
    expect([since(), store.all(2), store.all(3)]).toEqual([2, 'a=2', 'a=3']);
    expect(store.run({ then: [read(one('a'), 1)] })).toMatchObject({
      refusal: { code: 'compacted', since: 2 },
    });
    expect(store.refused({ do: 'compact', revision: 2 })).toBe('compacted');
    store.tick(1_000);
    store.tick(15_000);
    expect(since()).toBe(2);
    store.tick(2_000);
    expect(since()).toBe(4);
    store.do(put('a', 'x'.repeat(90_000)));
    store.do(put('a', 'y'));
    expect(since()).toBe(4);
    store.do(put('b', 'x'.repeat(20_000)));
    store.do(put('b', ''));
    expect(since()).toBeGreaterThan(5);
  });
});

describe('a lease', () => {
  it('expires with its keys at the end of its TTL, unless it was renewed', () => {
    const store = new Store();
    store.do(grant(1, 1_000), grant(2, 1_000), put('a', '1', 1), put('b', '1', 2), put('c', '1', 2));
    store.now += 900;
    expect(store.do({ do: 'renew', lease: 2 })).toMatchObject([{ lease: 2, ttlMs: 1_000, leftMs: 1_000 }]);
    store.tick(200);
    expect(store.all()).toBe('b=1 c=1');
    expect(store.do({ do: 'lease', lease: 2, keys: true })).toMatchObject([
      { leftMs: 800, keys: [bytes('b'), bytes('c')] },
    ]);
    const { revision } = store.machine;
    store.tick(800);
    expect([store.all(), store.machine.revision]).toEqual(['', revision + 1]);
    expect(store.do({ do: 'renew', lease: 2 })).toMatchObject([{ ttlMs: 0, leftMs: 0 }]);
  });

  it('loses a key that is put without the lease, but keeps a key that is appended to or incremented', () => {
    const store = new Store();
    store.do(grant(1, 1_000), put('a', '1', 1), put('b', '1', 1), put('c', '1', 1));
    store.do(put('a', '2'), add('b', 1), {
      do: 'append',
      key: bytes('c'),
      value: bytes('1'),
      previous: false,
    });
    store.do({ do: 'revoke', lease: 1 });
    expect([store.all(), store.refused({ do: 'revoke', lease: 1 })]).toEqual(['a=2', 'lease_not_found']);
  });

  it('starts its TTL at the next timestamp in the log if its grant has no timestamp', () => {
    const store = new Store();
    store.tick(60_000);
    const { now } = store;
    store.now = 0;
    store.do(grant(1, 1_000), put('a', '1', 1));
    store.now = now + 30_000;
    store.tick(0);
    store.tick(900);
    expect(store.all()).toBe('a=1');
    store.tick(200);
    expect(store.all()).toBe('');
  });
});

describe('a snapshot', () => {
  it('holds the whole state, and replicas agree on it', async () => {
    const store = new Store();
    const session = store.entry(encodeCommand({ op: 'open-session' }));
    const mark = { session: session.ok ? session.answer.session : 0, sequence: 1, floor: 1 };
    store.do(grant(0, 5_000), put('a', '1', 1), put('b', '1'));
    store.run({ then: [remove(one('b')), add('n', 3)] }, mark);
    store.do(put('b', '2'));
    store.do({ do: 'compact', revision: 1 });
    const copy = new KvStateMachine([3, 4]);
    await copy.restore(store.machine.snapshot());
    expect(copy.hash()).toBe(store.machine.hash());
    expect([copy.level, copy.leases, copy.store.since]).toEqual([2, 1, 1]);
    const body = encodeTransaction({ if: [], then: [read(between(''), 2)], else: [] });
    expect(copy.query(body)).toEqual(store.machine.query(body));
  });

  it('can be read if old versions of keys refer to leases that have ended', async () => {
    const store = new Store();
    store.do(grant(7, 1_000), put('a', '1', 7), put('b', '1', 7));
    store.do(put('b', '2'));
    store.do({ do: 'revoke', lease: 7 });
    store.do(grant(8, 1_000), put('c', '1', 8));
    store.tick(2_000);
    const copy = new KvStateMachine([3, 4]);
    await copy.restore(store.machine.snapshot());
    expect([copy.hash(), copy.leases]).toEqual([store.machine.hash(), 0]);
  });

  it('holds the aliases of leases', async () => {
    const store = new Store();
    const alias = Uint8Array.of(1, 2, 3);
    store.do({ ...grant(7, 1_000), alias } as Action, grant(8, 1_000));
    const copy = new KvStateMachine([3, 4]);
    await copy.restore(store.machine.snapshot());
    expect(copy.hash()).toBe(store.machine.hash());
    expect([7, 8].map((lease) => copy.leasedKeys.aliasOf(lease))).toEqual([alias, null]);
    store.do({ do: 'revoke', lease: 7 });
    expect([store.machine.leases, store.machine.leasedKeys.aliasOf(7)]).toEqual([1, alias]);
  });

  it('restores a replica that paginates ranges exactly like the original', async () => {
    const store = new Store();
    const session = store.entry(encodeCommand({ op: 'open-session' }));
    const mark = { session: session.ok ? session.answer.session : 0, sequence: 1, floor: 1 };
    for (const key of ['a', 'b', 'c', 'd']) store.do(put(key, '1'));
    store.do(remove(one('c')), remove(one('d')));
    store.do({ do: 'compact', revision: store.machine.revision });
    const copy = new Store();
    await copy.machine.restore(store.machine.snapshot());
    copy.follow(store);
    const page = { then: [{ ...read(between('')), limit: 2 } as Action] };
    const reply = store.run(page, mark);
    expect(copy.run(page, mark)).toEqual(reply);
    expect(reply.ok && decodeOutcomes(reply.answer.result as Uint8Array)).toMatchObject([
      { count: 2, next: null },
    ]);
    expect(copy.machine.hash()).toBe(store.machine.hash());
  });
});

it('from level 4 on, the existing keys of a full lease can be overwritten', () => {
  const store = new Store();
  store.do(grant(1, 60_000));
  for (let part = 0; part < 10; part++)
    store.do(...Array.from({ length: 1_000 }, (_, at) => put(`${part}/${at}`, '', 1)));
  const list: Action = { do: 'lease', lease: 1, keys: true };
  const refusals = () =>
    [[put('0/0', 'x', 1)], [put('more', 'x', 1)], [list], [list, list]].map(
      (all) => store.refused(...all) !== null,
    );
  expect(refusals()).toEqual([true, true, false, false]);
  store.entry(encodeLevel(4));
  expect(refusals()).toEqual([false, true, false, true]);
});
