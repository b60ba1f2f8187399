import { onTestFinished } from 'vitest';

import type { FakeServer, Received } from '../testing/fake-server.test.support.ts';
import { ModelStore, refusal } from '../testing/model-store.test.support.ts';
import {
  decodeCommand,
  decodeTransaction,
  decodeWatch,
  encodeChange,
  encodeOutcomes,
  type Action,
  type Comparison,
  type ErrorCode,
  type KeyChange,
  type KeyItem,
  type KeyRange,
  type Outcome,
  type Reply,
  type Transaction,
  type WatchRequest,
} from '../wire/index.ts';

const NOTHING = new Uint8Array(0);

/**
 * A store with ranges, history, transactions, leases and watches. Its leases never expire by themselves; tests end them
 * explicitly.
 */
export class KeysModel extends ModelStore {
  readonly changes: KeyChange[] = [];
  /** The TTL of each lease, by id. */
  readonly leases = new Map<number, number>();
  /** The first revision of the history. */
  since = 1;
  /** The number of keys per page. */
  pageKeys = Infinity;
  readonly #waiting = new Set<{ readonly received: Received; request: WatchRequest }>();
  #lastLease = 0;

  /** Lets a server answer watches too. */
  serve(server: FakeServer): void {
    const timers: NodeJS.Timeout[] = [];
    onTestFinished(() => timers.forEach(clearTimeout));
    server.onRequest = (received) => {
      const { request } = received.command;
      if (request.op === 'watch' && request.body.length === 0) {
        this.#end(received);
      } else if (request.op === 'watch') {
        const waiter = { received, request: decodeWatch(request.body.slice()) };
        const { since, waitMs } = waiter.request;
        // A poll that begins now and does not wait finds nothing.
        if (since === 0 && waitMs === 0) return received.reply(this.#reply(false, NOTHING));
        this.#waiting.add(waiter);
        timers.push(setTimeout(() => this.#answer(waiter, true), waitMs).unref());
      } else received.reply(this.apply(received.bytes));
      this.#tell();
    };
  }

  override apply(bytes: Uint8Array): Reply {
    const { request } = decodeCommand(bytes.slice());
    if (request.op === 'txn' || request.op === 'query')
      return this.#transact(decodeTransaction(request.body));
    const reply = super.apply(bytes);
    if ('key' in request) this.#note(request.key);
    return reply;
  }

  /** Ends a lease with its keys, as if its time were over. */
  end(lease: number): void {
    this.leases.delete(lease);
    const keys = this.#items({ key: NOTHING, end: NOTHING }).filter((item) => item.lease === lease);
    if (keys.length > 0) this.revision++;
    for (const { key } of keys) this.#set(key, null, 0, this.revision);
    this.#tell();
  }

  #tell(): void {
    for (const waiter of this.#waiting) this.#answer(waiter, false);
  }

  #answer(waiter: { received: Received; request: WatchRequest }, evenIfNothing: boolean): void {
    const { received, request } = waiter;
    if (request.since < this.since) {
      const { refusal: refused } = refusal('compacted') as Extract<Reply, { ok: false }>;
      received.reply({ ok: false, refusal: { ...refused, since: this.since } });
    } else {
      const changes = this.changes.filter(
        ({ item }) =>
          item.modRevision >= request.since &&
          isIn(item.key, request.range) &&
          (request.only === 'all' || (request.only === 'deletes') === (item.version === 0)),
      );
      if ((changes.length === 0 && !evenIfNothing) || !this.#waiting.has(waiter)) return;
      const told = changes.map(({ item, previous }) =>
        encodeChange({ item, previous: request.previous ? previous : null }),
      );
      const { stays = false } = request;
      received.reply(this.#reply(stays, Buffer.concat(told)));
      if (stays) {
        waiter.request = { ...request, since: this.revision + 1 };
        return;
      }
    }
    this.#waiting.delete(waiter);
  }

  /** A second request with the same id ends a watch. */
  #end({ id, peer, reply }: Received): void {
    for (const waiter of this.#waiting)
      if (waiter.received.id === id && waiter.received.peer === peer) this.#waiting.delete(waiter);
    reply(this.#reply(false, NOTHING));
  }

  #reply(succeeded: boolean, result: Uint8Array): Reply {
    return { ok: true, answer: { succeeded, revision: this.revision, current: null, session: 0, result } };
  }

  /** Records in the history the change that a single-key command has made. */
  #note(key: Uint8Array): void {
    const state = this.keys.get(nameOf(key));
    const before = this.#item(key);
    if (state?.modRevision === before?.modRevision) return;
    const gone = { value: NOTHING, createRevision: 0, modRevision: this.revision, version: 0 };
    this.changes.push({ item: { key: key.slice(), ...(state ?? gone), lease: 0 }, previous: before });
  }

  #transact(transaction: Transaction): Reply {
    const revision = this.revision + 1;
    const { length } = this.changes;
    try {
      const { succeeded, outcomes } = this.#choose(transaction, revision);
      if (this.changes.length > length) this.revision = revision;
      return this.#reply(succeeded, encodeOutcomes(outcomes));
    } catch (error) {
      return refusal((error as Error).message as ErrorCode);
    }
  }

  #choose(transaction: Transaction, revision: number): { succeeded: boolean; outcomes: readonly Outcome[] } {
    const succeeded = transaction.if.every((comparison) => this.#holds(comparison));
    const actions = succeeded ? transaction.then : transaction.else;
    return { succeeded, outcomes: actions.map((action) => this.#do(action, revision)) };
  }

  #holds(comparison: Comparison): boolean {
    const [first, ...others] = this.#items(comparison.range);
    return [first, ...others].every((item) => this.#holdsFor(item, comparison));
  }

  #holdsFor(item: KeyItem | undefined, { aspect, relation, operand }: Comparison): boolean {
    const found = item?.[aspect] ?? (aspect === 'value' ? undefined : 0);
    if (found === undefined) return false;
    const difference =
      typeof found === 'number' ? found - Number(operand) : Buffer.compare(found, operand as Uint8Array);
    if (relation === 'less' || relation === 'greater')
      return relation === 'less' ? difference < 0 : difference > 0;
    return (difference === 0) === (relation === 'equal');
  }

  #do(action: Action, revision: number): Outcome {
    switch (action.do) {
      case 'get':
        return this.#get(action);
      case 'put':
      case 'append': {
        const before = this.#item(action.key);
        const given = action.do === 'put' ? action.lease : 0;
        const lease = action.do === 'put' && action.keeps?.lease === true ? (before?.lease ?? 0) : given;
        if (lease !== 0 && !this.leases.has(lease)) throw new Error('lease_not_found');
        const head = action.do === 'append' ? (before?.value ?? NOTHING) : NOTHING;
        this.#set(action.key, Buffer.concat([head, action.value]), lease, revision);
        return { did: action.do, previous: action.previous ? before : null };
      }
      case 'add': {
        const value =
          Number(Buffer.from(this.#item(action.key)?.value ?? NOTHING).toString()) + action.amount;
        if (Number.isNaN(value)) throw new Error('not_a_number');
        this.#set(action.key, Buffer.from(String(value)), 0, revision);
        return { did: 'add', value };
      }
      case 'delete': {
        const items = this.#items(action.range);
        for (const { key } of items) this.#set(key, null, 0, revision);
        return { did: 'delete', deleted: items.length, previous: action.previous ? items : [] };
      }
      case 'choose':
        return { did: 'choose', ...this.#choose(action, revision) };
      case 'grant':
        this.leases.set(action.lease === 0 ? ++this.#lastLease : action.lease, action.ttlMs);
        return this.#lease(action.lease === 0 ? this.#lastLease : action.lease);
      case 'renew':
      case 'lease':
        return this.#lease(action.lease);
      case 'revoke': {
        if (!this.leases.has(action.lease)) throw new Error('lease_not_found');
        const outcome = this.#lease(action.lease);
        this.leases.delete(action.lease);
        for (const key of outcome.keys) this.#set(key, null, 0, revision);
        return outcome;
      }
      case 'leases':
        return { did: 'leases', leases: [...this.leases.keys()] };
      case 'compact':
        this.since = action.revision;
        return { did: 'compact', revision: action.revision };
    }
  }

  #get({ range, limit, revision, reverse, want }: Extract<Action, { do: 'get' }>): Outcome {
    if (revision > 0 && revision < this.since) throw new Error('compacted');
    const all = this.#items(range, revision === 0 ? Infinity : revision);
    if (reverse) all.reverse();
    const most = Math.min(limit === 0 ? Infinity : limit, this.pageKeys);
    const page = all.slice(0, most);
    const rest = reverse ? page.at(-1) : all[page.length];
    const next = page.length < all.length ? (rest?.key ?? null) : null;
    const items = page.map((item) => (want === 'keys' ? { ...item, value: NOTHING } : item));
    return { did: 'get', items: want === 'count' ? [] : items, count: page.length, next };
  }

  #lease(lease: number): Extract<Outcome, { did: 'lease' }> {
    const ttlMs = this.leases.get(lease) ?? 0;
    const items = this.#items({ key: NOTHING, end: NOTHING }).filter((item) => item.lease === lease);
    return { did: 'lease', lease, ttlMs, leftMs: ttlMs, keys: items.map(({ key }) => key) };
  }

  #set(key: Uint8Array, value: Uint8Array | null, lease: number, revision: number): void {
    const before = this.#item(key);
    const item: KeyItem = {
      key: key.slice(),
      value: value?.slice() ?? NOTHING,
      createRevision: value === null ? 0 : (before?.createRevision ?? revision),
      modRevision: revision,
      version: value === null ? 0 : (before?.version ?? 0) + 1,
      lease,
    };
    this.changes.push({ item, previous: before });
    if (value === null) this.keys.delete(nameOf(key));
    else this.keys.set(nameOf(key), item);
  }

  #item(key: Uint8Array): KeyItem | null {
    return this.#items({ key, end: null })[0] ?? null;
  }

  #items(range: KeyRange, revision = Infinity): KeyItem[] {
    const items = new Map<string, KeyItem>();
    for (const { item } of this.changes)
      if (item.modRevision <= revision && isIn(item.key, range)) items.set(nameOf(item.key), item);
    return [...items.values()]
      .filter(({ version }) => version > 0)
      .sort((a, b) => Buffer.compare(a.key, b.key));
  }
}

export function isIn(key: Uint8Array, { key: from, end }: KeyRange): boolean {
  if (end === null) return Buffer.compare(key, from) === 0;
  return Buffer.compare(key, from) >= 0 && (end.length === 0 || Buffer.compare(key, end) < 0);
}

function nameOf(key: Uint8Array): string {
  return Buffer.from(key).toString();
}
