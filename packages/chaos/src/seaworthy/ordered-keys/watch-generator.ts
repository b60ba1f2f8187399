import type { SeededRandom } from '@seaworthy/core/internal';

import type { KeysCompletion } from '../../runner/clients/client.ts';
import { SCOPE } from './prefixes.ts';
import type { WatchedKeys } from '../../runner/history/keys.ts';
import type { KeysInvocation } from '../../runner/history/recorder.ts';
import type { KeysRange } from '../../runner/history/transaction.ts';
import { invocationOf, type KeysGenerator, type SharedState } from './keys-generator.ts';

interface Watching {
  readonly watch: WatchedKeys;
  /** The watch has received every change up to this revision. */
  through: number;
  /** Polls left until the watch is closed and resumed at the next revision. */
  left: number;
}

const RANGES: readonly KeysRange[] = [
  { prefix: SCOPE },
  { prefix: 'x/t/' },
  { prefix: 'x/n/' },
  'x/t/1',
  'x/n/0',
  { from: 'x/t/1', to: 'x/t/4' },
  { prefix: 'x/lease/' },
];
/** A historical watch starts at most this many revisions back. */
const BACK = 60;

/**
 * Generates watches of all kinds, which are closed and resumed from time to time. Some of them start at past revisions.
 * The first process watches all keys from revision 1.
 */
export class WatchGenerator implements KeysGenerator {
  readonly #shared: SharedState;
  readonly #fullWatcher: number;
  readonly #watching = new Map<number, Watching>();
  #begun = 0;

  /** `fullWatcher`: the process that watches all keys. */
  constructor(shared: SharedState, fullWatcher: number) {
    this.#shared = shared;
    this.#fullWatcher = fullWatcher;
  }

  next(process: number, random: SeededRandom): KeysInvocation {
    return this.#poll(this.#watching.get(process) ?? this.#begin(process, random));
  }

  observe(
    process: number,
    _invocation: KeysInvocation,
    { type, answer, since, error }: KeysCompletion,
  ): void {
    const watching = this.#watching.get(process);
    if (watching === undefined) return;
    if (answer?.did === 'watch') {
      watching.through = Math.max(watching.through, answer.through, answer.told.at(-1)?.revision ?? 0);
      if (process === this.#fullWatcher)
        this.#shared.watchedThrough = Math.max(this.#shared.watchedThrough, watching.through);
      else if (--watching.left <= 0) this.#resume(process, watching.watch, watching.through + 1);
    } else if (type !== 'ok' && since !== undefined) this.#resume(process, watching.watch, since);
    // The client library ends a watch that no server has served for a long time. The application must then start a new
    // watch.
    else if (error?.startsWith('unavailable:') === true)
      this.#resume(process, watching.watch, watching.through + 1);
  }

  /** The watch on all keys continues until it reaches the highest revision that any process has observed. */
  last(process: number): KeysInvocation | null {
    const watching = this.#watching.get(process);
    if (process !== this.#fullWatcher || watching === undefined) return null;
    return watching.through < this.#shared.revision ? this.#poll(watching) : null;
  }

  #poll({ watch }: Watching): KeysInvocation {
    return invocationOf('watch', { do: 'watch', watch }, watch.of);
  }

  #begin(process: number, random: SeededRandom): Watching {
    const id = `w${this.#begun++}`;
    if (process === this.#fullWatcher)
      return this.#keep(process, { id, of: { prefix: SCOPE }, since: 1, previous: true }, Infinity);
    const { revision } = this.#shared;
    const since = random.chance(0.5) ? { since: Math.max(1, revision + 1 - random.below(BACK)) } : {};
    const only = random.pick([{}, {}, {}, { only: 'puts' }, { only: 'deletes' }] as const);
    const previous = random.chance(0.5) ? { previous: true } : {};
    return this.#keep(
      process,
      { id, of: random.pick(RANGES), ...since, ...only, ...previous },
      2 + random.below(30),
    );
  }

  /** Resumes a watch where it ended, or after the compacted revisions. */
  #resume(process: number, watch: WatchedKeys, since: number): void {
    if (process !== this.#fullWatcher && this.#begun % 3 === 0) this.#watching.delete(process);
    else
      this.#keep(
        process,
        { ...watch, id: `w${this.#begun++}`, since },
        process === this.#fullWatcher ? Infinity : 20,
      );
  }

  #keep(process: number, watch: WatchedKeys, left: number): Watching {
    const watching = { watch, through: (watch.since ?? 1) - 1, left };
    this.#watching.set(process, watching);
    return watching;
  }
}
