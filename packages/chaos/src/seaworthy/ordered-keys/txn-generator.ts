import type { SeededRandom } from '@seaworthy/core/internal';

import type { KeysCompletion } from '../../runner/clients/client.ts';
import type { Item, PartResult } from '../../runner/history/keys.ts';
import type { KeysInvocation } from '../../runner/history/recorder.ts';
import type { KeysAction, KeysCondition, KeysPlan, KeysRange } from '../../runner/history/transaction.ts';
import { mix, type Choice } from '../../runner/generators/mix.ts';
import { invocationOf, token, type KeysGenerator, type SharedState } from './keys-generator.ts';

type Kind = 'range' | 'past' | 'write' | 'conditional' | 'increment' | 'delete' | 'move' | 'compact' | 'many';

const CHOICES: readonly Choice<Kind>[] = [
  { weight: 25, choice: 'range' },
  { weight: 8, choice: 'past' },
  { weight: 20, choice: 'write' },
  { weight: 20, choice: 'conditional' },
  { weight: 9, choice: 'increment' },
  { weight: 8, choice: 'delete' },
  { weight: 8, choice: 'move' },
  { weight: 2, choice: 'compact' },
];
const PREFIX = 'x/t/';
const NUMBERS = ['x/n/0', 'x/n/1', 'x/n/2'] as const;
/** Increments vary widely, so that a counter's value shows which of them were applied. */
const MOST_ADDED = 10_000;
/**
 * The number of keys in a bulk transaction. Two such transactions overflow one block of the server's sorted key index.
 */
const MANY = 300;
/** Historical reads go back at most this many revisions. */
const BACK = 40;

export interface TxnOptions {
  /** How many keys are in use. */
  readonly keys: number;
  /** Chance of a transaction that puts hundreds of keys. */
  readonly bulk: number;
  /** The chance, per operation, of compacting as far as the watch on all keys allows. */
  readonly compaction: number;
}

/**
 * Generates transactions of all kinds on a small set of keys, so that they often conflict. It also generates range
 * reads, some of them at past revisions.
 */
export class TxnGenerator implements KeysGenerator {
  readonly #shared: SharedState;
  readonly #options: TxnOptions;
  /** For each key, the version that was read last. */
  readonly #seen = new Map<string, Item>();

  constructor(shared: SharedState, options: TxnOptions) {
    this.#shared = shared;
    this.#options = options;
  }

  next(_process: number, random: SeededRandom): KeysInvocation {
    const kind = this.#choose(random);
    switch (kind) {
      case 'range':
        return this.#range(random, 0);
      case 'past':
        return this.#range(random, Math.max(0, this.#shared.revision - random.below(BACK)));
      case 'write':
        return this.#txn({ then: this.#writes(random, 1 + random.below(3)) });
      case 'conditional':
        return this.#txn(this.#conditional(random, 0));
      case 'increment':
        return this.#txn({ then: [{ increment: random.pick(NUMBERS), by: 1 + random.below(MOST_ADDED) }] });
      case 'delete':
        return this.#delete(random);
      case 'move': {
        const from = random.below(NUMBERS.length);
        const to = (from + 1 + random.below(NUMBERS.length - 1)) % NUMBERS.length;
        const [one, other] = [NUMBERS[from] as string, NUMBERS[to] as string];
        return invocationOf(
          'move',
          { do: 'move', from: one, to: other, by: 1 + random.below(MOST_ADDED) },
          one,
        );
      }
      case 'compact':
        return this.#txn({ then: [{ compact: this.#shared.watchedThrough }] });
      case 'many': {
        const value = token(this.#shared, 'm');
        const first = random.below(1_000);
        const keys = Array.from({ length: MANY }, (_, position) => (first + 37 * position) % 1_000);
        return this.#txn({
          then: keys.map((number) => ({ put: `${PREFIX}m${String(number).padStart(3, '0')}`, value })),
        });
      }
    }
  }

  observe(_process: number, { request }: KeysInvocation, { answer }: KeysCompletion): void {
    if (answer?.did !== 'txn' || request.do !== 'read') return;
    this.#learn(answer.results);
  }

  last(): null {
    return null;
  }

  #learn(results: readonly PartResult[]): void {
    for (const result of results)
      if (result.did === 'get') for (const item of result.items) this.#seen.set(item.key, item);
  }

  #choose(random: SeededRandom): Kind {
    const { bulk, compaction } = this.#options;
    if (bulk > 0 && random.chance(bulk)) return 'many';
    if (compaction > 0 && random.chance(compaction)) return 'compact';
    return mix(CHOICES, random);
  }

  #txn(plan: KeysPlan): KeysInvocation {
    const [first] = plan.then ?? [];
    const about = first !== undefined && 'put' in first ? first.put : PREFIX;
    return invocationOf('txn', { do: 'txn', plan }, about);
  }

  #key(random: SeededRandom): string {
    return `${PREFIX}${random.below(this.#options.keys)}`;
  }

  #someRange(random: SeededRandom): KeysRange {
    const [one, other] = [this.#key(random), this.#key(random)];
    if (random.chance(0.4)) return { prefix: PREFIX };
    if (random.chance(0.3)) return one;
    return one < other ? { from: one, to: other } : { from: other, to: `${one}~` };
  }

  #range(random: SeededRandom, revision: number): KeysInvocation {
    const get = this.#someRange(random);
    const limit = random.chance(0.3) ? 1 + random.below(4) : 0;
    const want = random.pick(['values', 'values', 'values', 'keys', 'count'] as const);
    const action = {
      get,
      ...(limit === 0 || want === 'count' ? {} : { limit }),
      ...(revision === 0 || want === 'count' ? {} : { revision }),
      ...(random.chance(0.3) && want !== 'count' ? { reverse: true } : {}),
      ...(want === 'values' ? {} : { want }),
    };
    const isLocal = random.chance(0.25);
    const pageKeys = limit === 0 && random.chance(0.3) ? { pageKeys: 1 + random.below(3) } : {};
    return invocationOf(
      'range',
      { do: 'read', plan: { then: [action] }, ...(isLocal ? { isLocal } : {}), ...pageKeys },
      get,
    );
  }

  /** Generates up to `count` writes, each to a different key. */
  #writes(random: SeededRandom, count: number): readonly KeysAction[] {
    const keys = new Set(Array.from({ length: count }, () => this.#key(random)));
    return [...keys].map((key): KeysAction => {
      const previous = random.chance(0.3);
      if (random.chance(0.2)) return { append: key, value: token(this.#shared, '+'), previous };
      if (random.chance(0.15)) return { delete: key, previous };
      return { put: key, value: token(this.#shared, 'v'), previous };
    });
  }

  #conditional(random: SeededRandom, depth: number): KeysPlan {
    const conditions = Array.from({ length: 1 + random.below(2) }, () => this.#condition(random));
    const inner = depth === 0 && random.chance(0.2);
    const then = inner ? [this.#conditional(random, 1)] : this.#writes(random, 1 + random.below(2));
    const otherwise = random.pick([
      [{ get: this.#someRange(random), limit: random.below(4) }],
      this.#writes(random, 1),
      [],
    ] as readonly (readonly KeysAction[])[]);
    return { if: conditions, then: [...then, { get: this.#key(random) }], else: otherwise };
  }

  /** A condition based on recent reads, so that it holds some of the time. */
  #condition(random: SeededRandom): KeysCondition {
    const of = this.#key(random);
    const seen = this.#seen.get(of);
    const { revision } = this.#shared;
    return random.pick<KeysCondition>([
      { of, exists: random.chance(0.7) },
      { of: { prefix: `${PREFIX}none` }, version: random.below(2) },
      { of: { prefix: PREFIX }, is: 'less', modRevision: revision + random.below(3) },
      { of, is: random.pick(['less', 'greater', 'notEqual'] as const), version: random.below(4) },
      seen === undefined ? { of, version: 0 } : { of, value: seen.value },
      seen === undefined ? { of, exists: false } : { of, modRevision: seen.modRevision },
      seen === undefined ? { of, createRevision: 0 } : { of, createRevision: seen.createRevision },
    ]);
  }

  #delete(random: SeededRandom): KeysInvocation {
    const range = random.chance(0.6) ? this.#key(random) : this.#someRange(random);
    const previous = random.chance(0.5) ? { previous: true } : {};
    return invocationOf('txn', { do: 'txn', plan: { then: [{ delete: range, ...previous }] } }, range);
  }
}
