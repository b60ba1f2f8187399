import type { Completion, Invocation } from '../../history/recorder.ts';
import { KeyPool } from '../../generators/key-pool.ts';
import { mix, type Choice } from '../../generators/mix.ts';
import { ProcessRandoms } from '../../generators/process-randoms.ts';
import type { StoreGenerator, StoreGeneratorOptions } from './store-generator.ts';

const CHOICES: readonly Choice<'read' | 'write' | 'cas'>[] = [
  { weight: 50, choice: 'read' },
  { weight: 25, choice: 'write' },
  { weight: 25, choice: 'cas' },
];
/** Few values, so that a compare-and-set often matches by chance. */
const VALUES = 5;

/** `read`, `write` and `cas` of small whole numbers over several registers: Jepsen's classic. */
export class RegisterWorkload implements StoreGenerator {
  readonly #pool: KeyPool;
  readonly #randoms: ProcessRandoms;

  constructor({
    seed,
    prefix = 'r',
    keys = 8,
    operationsPerKey = 100,
    indeterminatePerKey,
    repeatChance,
  }: StoreGeneratorOptions) {
    this.#randoms = new ProcessRandoms(seed);
    this.#pool = new KeyPool({ prefix, keys, operationsPerKey, indeterminatePerKey, repeatChance });
  }

  next(process: number): Invocation {
    const random = this.#randoms.of(process);
    const f = mix(CHOICES, random);
    const key = this.#pool.take(random);
    switch (f) {
      case 'read':
        return { f, key, value: null };
      case 'write':
        return { f, key, value: random.below(VALUES) };
      case 'cas':
        return { f, key, value: [random.below(VALUES), random.below(VALUES)] };
    }
  }

  observe(_process: number, { key }: Invocation, { type }: Completion): void {
    if (type === 'info') this.#pool.noteIndeterminate(key);
  }

  finalReads(): Invocation[] {
    return this.#pool.all().map((key) => ({ f: 'read', key, value: null }));
  }
}
