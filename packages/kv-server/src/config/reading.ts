import { check, describeSource, factsOf, type Given, type Mistake, type Source } from './option-reader.ts';
import { configurationSchema, type OptionName, type Options } from './schema.ts';

const { shape } = configurationSchema;

/** Looks options up in all sources, in order of precedence. */
export class Reading {
  readonly values: Partial<Options> = {};
  readonly effective: Record<string, { value: unknown; from: string }> = {};
  readonly #mistakes: Mistake[];
  readonly #read = new Set<OptionName>();
  readonly #sources: readonly ReadonlyMap<string, Given>[];

  constructor(sources: readonly ReadonlyMap<string, Given>[], mistakes: Mistake[]) {
    this.#sources = sources;
    this.#mistakes = mistakes;
  }

  /** Reads one option, once. An option that is not set gets `derived`, or else the schema's default. */
  read(name: OptionName, derived?: string | number): void {
    if (this.#read.has(name)) return;
    this.#read.add(name);
    const given = this.#find(name) ?? {
      value: derived ?? factsOf(shape[name]).default,
      source: { kind: 'default' },
    };
    if (given.value === undefined) return;
    this.effective[name] = { value: given.value, from: describeSource(given.source) };
    const value = check(name, shape[name], given, this.#mistakes);
    if (value !== undefined) Object.assign(this.values, { [name]: value });
  }

  isGiven(name: OptionName): boolean {
    return this.#find(name) !== undefined;
  }

  complain(name: OptionName, what: string): void {
    const source: Source = this.#find(name)?.source ?? { kind: 'default' };
    this.#mistakes.push(`${name}: ${what} (${describeSource(source)})`);
  }

  #find(name: OptionName): Given | undefined {
    return this.#sources.find((source) => source.has(name))?.get(name);
  }
}
