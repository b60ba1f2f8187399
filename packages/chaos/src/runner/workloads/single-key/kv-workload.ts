import type { KeyFunction, Value } from '../../history/event.ts';
import type { Completion, Invocation } from '../../history/recorder.ts';
import { KeyPool } from '../../generators/key-pool.ts';
import { mix, type Choice } from '../../generators/mix.ts';
import { ProcessRandoms } from '../../generators/process-randoms.ts';
import type { StoreGenerator, StoreGeneratorOptions } from './store-generator.ts';

const CHOICES: readonly Choice<KeyFunction>[] = [
  { weight: 42, choice: 'get' },
  { weight: 20, choice: 'put' },
  { weight: 18, choice: 'append' },
  { weight: 15, choice: 'cas' },
  { weight: 5, choice: 'delete' },
];
/** The number of keys whose last value a process remembers. */
const REMEMBERED_KEYS = 64;

/**
 * `get`, `put`, `append`, `delete` and `cas` over several keys. Every value written and every token appended is used
 * once in a run, so a read tells which writes it saw.
 */
export class KvWorkload implements StoreGenerator {
  readonly #pool: KeyPool;
  readonly #randoms: ProcessRandoms;
  /** The value that each process last saw for each key. The process expects that value in its next compare-and-set. */
  readonly #seen = new Map<number, Map<string, Value>>();
  #tokens = 0;

  constructor({
    seed,
    prefix = 'k',
    keys = 8,
    operationsPerKey = 200,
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
      case 'put':
        return { f, key, value: `v${this.#token()}` };
      case 'append':
        return { f, key, value: `+${this.#token()}` };
      case 'cas':
        return { f, key, value: [this.#seen.get(process)?.get(key) ?? null, `c${this.#token()}`] };
      default:
        return { f, key, value: null };
    }
  }

  observe(process: number, { f, key, value }: Invocation, completion: Completion): void {
    if (completion.type === 'info') this.#pool.noteIndeterminate(key);
    if (completion.type !== 'ok') return;
    if (f === 'get') this.#see(process, key, completion.value as Value);
    else if (f === 'put') this.#see(process, key, value as Value);
    else if (f === 'delete') this.#see(process, key, null);
    else if (f === 'cas' && completion.value === true)
      this.#see(process, key, (value as readonly [Value, Value])[1]);
    else if (f === 'cas' && completion.current !== undefined) this.#see(process, key, completion.current);
  }

  retire(key: string): void {
    this.#pool.retire(key);
  }

  finalReads(): Invocation[] {
    return this.#pool.all().map((key) => ({ f: 'get', key, value: null }));
  }

  #token(): string {
    return (this.#tokens++).toString(36);
  }

  #see(process: number, key: string, value: Value): void {
    const seen = this.#seen.get(process) ?? new Map<string, Value>();
    this.#seen.set(process, seen);
    seen.delete(key);
    seen.set(key, value);
    const [oldest] = seen.keys();
    if (seen.size > REMEMBERED_KEYS && oldest !== undefined) seen.delete(oldest);
  }
}
