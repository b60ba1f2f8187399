import {
  decodeChanges,
  decodeOutcomes,
  encodeTransaction,
  encodeWatch,
  toRange,
  toTransaction,
  type Answer,
  type KeyRange,
  type ErrorReply,
  type Reply,
  type Request,
} from '@seaworthy/client/wire';

import type { KeysCompletion } from '../../runner/clients/client.ts';
import type { Item, KeysAnswer, KeysRequest, WatchEvent } from '../../runner/history/keys.ts';
import type { KeysPlan, KeysRange } from '../../runner/history/transaction.ts';
import { fromWire, outcomesOf, TEXT } from './result-mapping.ts';

/**
 * Sends a request to one server. Resolves with null if the request did not arrive, and with undefined if no reply came.
 */
export type SendRequest = (request: Request) => Promise<Reply | null | undefined>;

/** How long the server holds a watch request that has no events. */
const WATCH_MS = 300;

/**
 * Performs operations on ordered keys as raw requests to one server, so that the history records each reply unaltered.
 */
export class WireCalls {
  readonly #send: SendRequest;
  /** The next revision of each watch. Watches are few, so entries are never removed. */
  readonly #next = new Map<string, number>();

  constructor(send: SendRequest) {
    this.#send = send;
  }

  async call(request: KeysRequest): Promise<KeysCompletion> {
    switch (request.do) {
      case 'txn':
        return await this.#transact(request.plan);
      case 'read':
        return await this.#read(request);
      case 'move': {
        const { from, to, by } = request;
        return await this.#transact({
          then: [
            { increment: from, by: -by },
            { increment: to, by },
          ],
        });
      }
      case 'watch':
        return await this.#watch(request);
      case 'lock':
      case 'unlock':
        return { type: 'fail', error: 'unsupported' };
    }
  }

  async #transact(plan: KeysPlan): Promise<KeysCompletion> {
    const reply = await this.#send({ op: 'txn', body: bodyOf(plan) });
    return reply?.ok === true ? { type: 'ok', answer: answerOf(reply.answer) } : failureOf(reply, false);
  }

  async #read({
    plan,
    isLocal = false,
    pageKeys = 0,
  }: Extract<KeysRequest, { do: 'read' }>): Promise<KeysCompletion> {
    const [action] = plan.then ?? [];
    if (pageKeys > 0 && action !== undefined && 'get' in action && typeof action.get === 'object')
      return await this.#readPages(action, isLocal, pageKeys);
    const reply = await this.#send({ op: 'query', body: bodyOf(plan), serializable: isLocal });
    return reply?.ok === true ? { type: 'ok', answer: answerOf(reply.answer) } : failureOf(reply, true);
  }

  /** Reads a range page by page. All pages are read at the revision of the first page. */
  async #readPages(
    action: Extract<NonNullable<KeysPlan['then']>[number], { get: KeysRange }>,
    isLocal: boolean,
    pageKeys: number,
  ): Promise<KeysCompletion> {
    const { get, reverse = false, want = 'values', revision = 0 } = action;
    const items: Item[] = [];
    let [range, at, seen, count] = [toRange(get, TEXT), revision, 0, 0];
    for (;;) {
      const page = { do: 'get', range, limit: pageKeys, revision: at, reverse, want } as const;
      const body = encodeTransaction({ if: [], then: [page], else: [] });
      const reply = await this.#send({ op: 'query', body, serializable: isLocal });
      if (reply?.ok !== true) return failureOf(reply, true);
      const [outcome] = decodeOutcomes(reply.answer.result ?? new Uint8Array(0));
      if (outcome?.did !== 'get') return { type: 'fail', error: 'the server did not say what it found' };
      if (seen === 0) seen = reply.answer.revision;
      if (at === 0) at = seen;
      items.push(...outcome.items.map(fromWire));
      count += outcome.count;
      if (outcome.next === null || at === 0 || !advances(range, outcome.next, reverse)) {
        const result = { did: 'get', items, count, more: false } as const;
        return { type: 'ok', answer: { did: 'txn', succeeded: true, revision: seen, results: [result] } };
      }
      range = reverse ? { key: range.key, end: outcome.next } : { key: outcome.next, end: range.end };
    }
  }

  async #watch({ watch }: Extract<KeysRequest, { do: 'watch' }>): Promise<KeysCompletion> {
    const { id, of, previous = false, only = 'all' } = watch;
    const since = this.#next.get(id) ?? watch.since ?? 0;
    const body = encodeWatch({ range: toRange(of, TEXT), since, waitMs: WATCH_MS, previous, only });
    const reply = await this.#send({ op: 'watch', body });
    if (reply?.ok !== true) return failureOf(reply, true);
    const answer = changesOf(reply.answer);
    this.#next.set(id, answer.through + 1);
    return { type: 'ok', answer };
  }
}

/** Whether pagination advances; a faulty server could otherwise page for ever. */
function advances({ key, end }: KeyRange, next: Uint8Array, reverse: boolean): boolean {
  if (!reverse) return Buffer.compare(next, key) > 0;
  return end === null || end.length === 0 || Buffer.compare(next, end) < 0;
}

/** Converts the server's reply to a watch request. */
export function changesOf({ revision: through, result }: Answer): Extract<KeysAnswer, { did: 'watch' }> {
  const told = new Map<number, WatchEvent[]>();
  for (const { item, previous } of decodeChanges(result ?? new Uint8Array(0))) {
    const change = { ...fromWire(item), previous: previous === null ? null : fromWire(previous) };
    const others = told.get(item.modRevision);
    if (others === undefined) told.set(item.modRevision, [change]);
    else others.push(change);
  }
  return { did: 'watch', told: [...told].map(([revision, changes]) => ({ revision, changes })), through };
}

function bodyOf(plan: KeysPlan): Uint8Array {
  return encodeTransaction(toTransaction(plan, TEXT));
}

function answerOf({ succeeded, revision, result }: Answer): KeysAnswer {
  return {
    did: 'txn',
    succeeded,
    revision,
    results: outcomesOf(decodeOutcomes(result ?? new Uint8Array(0))),
  };
}

function failureOf(
  reply: { readonly refusal: ErrorReply } | null | undefined | Reply,
  isHarmless: boolean,
): KeysCompletion {
  if (reply === null) return { type: 'fail', error: 'unreachable' };
  if (reply === undefined) return { type: isHarmless ? 'fail' : 'info', error: 'no answer came' };
  if (!('refusal' in reply)) return { type: 'info', error: 'no answer came' };
  const { code, message, since } = reply.refusal;
  const isUnsure = code === 'outcome_unknown' || code === 'internal';
  return {
    type: isUnsure && !isHarmless ? 'info' : 'fail',
    error: `${code}: ${message}`,
    ...(since === undefined ? {} : { since }),
  };
}
