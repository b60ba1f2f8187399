import {
  NO_SESSION,
  type Action,
  type Comparison,
  type IdempotencyKey,
  type KeyRange,
  type Transaction,
} from '@seaworthy/client/wire';
import type { SeededRandom } from '@seaworthy/core/testing';

import { only, type Command, type Interval, type Write } from './model/request.ts';
import type { State } from './model/state.ts';

/** These keys include the bounds of the intervals, and keys right next to those bounds. */
const KEYS = ['a/', 'a/1', 'a/2', 'a/3', 'a0', 'b/1', 'b/2', 'b/22', 'c/1', 'c/2'] as const;
/** The intervals of permissions and of requests. They overlap, adjoin and contain each other. */
export const INTERVALS: readonly Interval[] = [
  { from: 'a/', to: 'a0' },
  { from: 'a/', to: 'a/2' },
  { from: 'a/2', to: 'b/2' },
  { from: 'a/', to: 'c/' },
  { from: 'b/', to: 'b0' },
  { from: 'b/2', to: null },
  { from: 'c/', to: 'c0' },
  { from: 'a', to: null },
  only('a/1'),
  only('b/2'),
];
const LEASES = [1, 2, 3, 4] as const;

/** Draws native protocol commands that probe the limits of the model's current state. */
export class CommandChooser {
  readonly #random: SeededRandom;
  readonly #state: State;
  readonly #revision: number;

  /** `revision` is a recent revision of the store. */
  constructor(random: SeededRandom, state: State, revision: number) {
    this.#random = random;
    this.#state = state;
    this.#revision = revision;
  }

  /** `user` is the one who will send the command, if that is known. */
  command(user: string | null): Command {
    const random = this.#random;
    const isSerializable = random.chance(0.3);
    return weighted<Command>(random, [
      [3, () => ({ do: 'get', name: this.#name(), isSerializable })],
      [5, () => ({ do: 'query', transaction: this.#transaction(() => this.#read()), isSerializable })],
      [1, () => ({ do: 'watch', range: this.#range() })],
      [this.#state.isOn ? 1 : 6, () => ({ do: 'open-session' })],
      [0.3, () => ({ do: 'close-session', session: this.#session(user) })],
      [20, () => this.#write(random.chance(0.25) ? this.#idempotencyKey(user) : NO_SESSION)],
    ]);
  }

  #write(key: IdempotencyKey): Write {
    const random = this.#random;
    const name = this.#name();
    const expected = random.pick([null, 'other', this.#state.keys.get(name)?.value ?? null]);
    const transaction = (action: () => Action): Write => ({
      do: 'txn',
      key,
      transaction: this.#transaction(action),
    });
    // The reply to a retry has the same form as the reply to the original command. So a session sends only one kind of
    // command: transactions.
    if (key !== NO_SESSION) return transaction(() => this.#action());
    return weighted<Write>(random, [
      [3, () => ({ do: random.pick(['put', 'put', 'append'] as const), key, name, value: this.#value() })],
      [1, () => ({ do: 'delete', key, name })],
      [1, () => ({ do: 'cas', key, name, expected, value: this.#value() })],
      [1, () => ({ do: 'txn', key, transaction: this.#compaction() })],
      [12, () => transaction(() => this.#action())],
    ]);
  }

  /**
   * Draws a transaction with a compaction. The compaction is its only action, is nested, or is in the branch that is
   * not taken.
   */
  #compaction(): Transaction {
    const compact: Action = { do: 'compact', revision: Math.max(1, this.#revision - this.#random.below(20)) };
    const alone: Transaction = { if: [], then: [compact], else: [] };
    return this.#random.pick<Transaction>([
      alone,
      { if: [], then: [{ do: 'choose', ...alone }], else: [] },
      { if: [], then: [], else: [compact] },
    ]);
  }

  /** Picks a session id, usually that of one of the user's own sessions. */
  #session(user: string | null): number {
    const all = [...this.#state.sessions];
    const own = all.filter(([, { owner }]) => owner === user);
    const [id] = this.#random.pick(own.length > 0 && this.#random.chance(0.8) ? own : [...all, [1]]);
    return id;
  }

  /**
   * Draws the idempotency key of a new write, of a retry, or of a write whose sequence number is below the session's
   * `floor`. The floor is raised so rarely that sessions fill up with unacknowledged answers.
   */
  #idempotencyKey(user: string | null): IdempotencyKey {
    const session = this.#session(user);
    const { floor = 1 } = this.#state.sessions.get(session) ?? {};
    const sequence = Math.max(1, floor - 1 + this.#random.below(6));
    return { session, sequence, floor: this.#random.chance(0.2) ? sequence : 1 };
  }

  /** Draws a transaction. Most have a single action, since a user seldom has the permissions for several. */
  #transaction(action: () => Action, depth = 0): Transaction {
    const random = this.#random;
    const part = (): Action =>
      depth < 2 && random.chance(0.15)
        ? {
            do: 'choose',
            ...(random.chance(0.5) && { first: true }),
            ...this.#transaction(action, depth + 1),
          }
        : action();
    const some = (counts: readonly number[]): Action[] => Array.from({ length: random.pick(counts) }, part);
    if (random.chance(0.7)) return { if: [], then: some([1, 1, 1, 2]), else: [] };
    return { if: [this.#comparison()], then: some([0, 1, 2]), else: some([0, 1]) };
  }

  #comparison(): Comparison {
    const random = this.#random;
    const relation = random.pick(['equal', 'notEqual'] as const);
    return { range: this.#range(), aspect: 'lease', relation, operand: random.pick([0, ...LEASES]) };
  }

  #read(): Action {
    const random = this.#random;
    return weighted<Action>(random, [
      [3, () => ({ do: 'get', range: this.#range(), limit: 0, revision: 0, reverse: false, want: 'values' })],
      [1, () => ({ do: 'lease', lease: this.#lease(), keys: random.chance(0.7) })],
      [1, () => ({ do: 'leases' })],
    ]);
  }

  #action(): Action {
    const random = this.#random;
    const key = Buffer.from(random.pick(KEYS));
    const [value, previous] = [Buffer.from(this.#value()), random.chance(0.3)];
    const keeps = random.pick([
      { value: true, lease: false },
      { value: false, lease: true },
    ]);
    const alias = random.chance(0.3) && { alias: Buffer.from(`alias ${random.below(10)}`) };
    return weighted<Action>(random, [
      [2, () => this.#read()],
      [2, () => ({ do: 'put', key, value, lease: 0, previous })],
      [6, () => ({ do: 'put', key, value, lease: this.#lease(), previous })],
      [1, () => ({ do: 'put', key, value, lease: keeps.lease ? 0 : this.#lease(), previous, keeps })],
      [1, () => ({ do: 'append', key, value, previous })],
      [1, () => ({ do: 'add', key, amount: random.pick([1, 999, -5]) })],
      [1, () => ({ do: 'delete', range: this.#range(), previous })],
      [
        2,
        () => ({
          do: 'grant',
          lease: random.pick(LEASES),
          ttlMs: random.pick([700, 3_000, 60_000]),
          ...alias,
        }),
      ],
      [2, () => ({ do: 'renew', lease: this.#lease() })],
      [0.7, () => ({ do: 'revoke', lease: this.#lease() })],
    ]);
  }

  #lease(): number {
    return this.#random.pick([
      ...this.#state.leases.keys(),
      ...this.#state.leases.keys(),
      this.#random.pick(LEASES),
    ]);
  }

  #name(): string {
    const random = this.#random;
    const { keyBytes } = this.#state.limits;
    return random.chance(0.05) ? 'c/'.padEnd(keyBytes + random.below(2), 'k') : random.pick(KEYS);
  }

  /** Draws a value: a number, a short text, or a text that is exactly at the size limit or one byte over it. */
  #value(): string {
    const random = this.#random;
    const length = Math.min(1_000, this.#state.settings.valueBytes) + random.pick([0, 0, 1]);
    const text = `v${random.below(100)}`;
    return random.pick([String(random.below(1_000)), text, text, text.padEnd(length, '.')]);
  }

  #range(): KeyRange {
    const random = this.#random;
    if (random.chance(0.4)) return { key: Buffer.from(random.pick(KEYS)), end: null };
    const { from, to } = random.pick(INTERVALS);
    return { key: Buffer.from(from), end: Buffer.from(to ?? '') };
  }
}

/** Makes one of the choices, each with a chance in proportion to its weight. */
export function weighted<Value>(
  random: SeededRandom,
  choices: readonly (readonly [weight: number, make: () => Value])[],
): Value {
  let left = random.fraction() * choices.reduce((sum, [weight]) => sum + weight, 0);
  for (const [weight, make] of choices) if ((left -= weight) < 0) return make();
  throw new RangeError('no choice has a weight');
}
