import { seededRandom } from '../bench/random.ts';
import { VirtualClock } from '../testing/virtual-clock.test.support.ts';
import {
  decodeTransaction,
  encodeOutcomes,
  type Action,
  type Answer,
  type KeyItem,
  type Outcome,
} from '../wire/index.ts';
import { encodingOf, type Backend } from './backend.ts';
import { isIn } from './keys-model.test.support.ts';

/** What a store answers to an action. */
export type Script = (action: Action) => { readonly revision: number; readonly outcome: Outcome };

export const PLAIN = encodingOf(new Uint8Array(0));

/** A backend whose store follows a script. By default, watches never deliver anything. */
export function scripted(
  script: Script,
  watch: Backend['watch'] = () => ({ promise: new Promise(() => undefined), stop: () => undefined }),
): Backend & { readonly clock: VirtualClock } {
  const ask = (body: Uint8Array): Promise<Answer> => {
    const transaction = decodeTransaction(body);
    // No condition holds.
    const succeeded = transaction.if.length === 0;
    let revision = 0;
    const outcomes = (succeeded ? transaction.then : transaction.else).map((action) => {
      const { outcome, revision: at } = script(action);
      revision = at;
      return outcome;
    });
    const result = encodeOutcomes(outcomes);
    return Promise.resolve({ succeeded, revision, current: null, session: 0, result });
  };
  return {
    transact: ask,
    renew: ask,
    query: ask,
    watch,
    tryWatch: () => Promise.resolve(),
    timeoutMs: 5_000,
    extensions: 0,
    isTransferring: () => false,
    clock: new VirtualClock(),
    random: seededRandom(1),
    end: new AbortController().signal,
    cluster: () => new AbortController().signal,
  };
}

export function item(key: string, createRevision: number, lease = 0): KeyItem {
  const value = new Uint8Array(0);
  const bytes = new TextEncoder().encode(key);
  return { key: bytes, value, createRevision, modRevision: createRevision, version: 1, lease };
}

export function found(...items: KeyItem[]): Outcome {
  return { did: 'get', items, count: items.length, next: null };
}

/** What a read finds in a store of these items. */
export function foundBy(
  { range, limit, reverse }: Extract<Action, { do: 'get' }>,
  stored: KeyItem[],
): Outcome {
  const all = stored.filter(({ key }) => isIn(key, range)).sort((a, b) => Buffer.compare(a.key, b.key));
  const items = (reverse ? all.reverse() : all).slice(0, limit || undefined);
  const next = items.length < all.length ? all[items.length - Number(reverse)]?.key : null;
  return { did: 'get', items, count: items.length, next: next ?? null };
}

export function leaseOf(lease: number, ttlMs: number): Outcome {
  return { did: 'lease', lease, ttlMs, leftMs: ttlMs, keys: [] };
}
