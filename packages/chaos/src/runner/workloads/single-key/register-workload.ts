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
  readonly #matchChance: number | undefined;
  /** By key: the value of the write that was acknowledged last. */
  readonly #written = new Map<string, number>();

  constructor({
    seed,
    prefix = 'r',
    keys = 8,
    operationsPerKey = 100,
    indeterminatePerKey,
    repeatChance,
    matchChance,
  }: StoreGeneratorOptions) {
    this.#matchChance = matchChance;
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
      case 'cas': {
        const matches = this.#matchChance !== undefined && random.chance(this.#matchChance);
        const expected = matches ? this.#written.get(key) : undefined;
        return { f, key, value: [expected ?? random.below(VALUES), random.below(VALUES)] };
      }
    }
  }

  observe(_process: number, { f, key, value }: Invocation, completion: Completion): void {
    if (completion.type === 'info') this.#pool.noteIndeterminate(key);
    if (completion.type !== 'ok') return;
    if (f === 'write') this.#written.set(key, value as number);
    else if (f === 'cas' && completion.value === true)
      this.#written.set(key, (value as readonly [number, number])[1]);
  }

  retire(key: string): void {
    this.#pool.retire(key);
  }

  finalReads(): Invocation[] {
    return this.#pool.all().map((key) => ({ f: 'read', key, value: null }));
  }
}
