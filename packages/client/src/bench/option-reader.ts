/**
 * Reads an untrusted options object field by field. A missing field takes its default; invalid ones
 * are collected in `errors`, so that all mistakes can be reported at once.
 */
export class OptionReader {
  readonly errors: string[];
  readonly #path: string;
  readonly #values: ReadonlyMap<string, unknown>;
  readonly #known = new Set<string>();

  constructor(input: unknown, path = '', errors: string[] = []) {
    this.errors = errors;
    this.#path = path;
    const isObject = typeof input === 'object' && input !== null && !Array.isArray(input);
    if (!isObject)
      this.addError(`${path === '' ? '' : `${path.slice(0, -1)}: `}expected object, got ${show(input)}`);
    this.#values = new Map(isObject ? Object.entries(input) : []);
  }

  get names(): readonly string[] {
    return [...this.#values.keys()];
  }

  addError(text: string): void {
    this.errors.push(text);
  }

  has(name: string, value: unknown): boolean {
    this.#known.add(name);
    return this.#values.get(name) === value && this.#values.has(name);
  }

  whole(name: string, min: number, max: number, otherwise: number): number {
    return this.#read(name, otherwise, `a whole number from ${min} to ${max}`, (value) => {
      return Number.isSafeInteger(value) && (value as number) >= min && (value as number) <= max;
    });
  }

  positive<Default extends number | null>(name: string, max: number, otherwise: Default): number | Default {
    return this.#read(name, otherwise, `a number above 0 and up to ${max}`, (value) => {
      return typeof value === 'number' && value > 0 && value <= max;
    });
  }

  oneOf<Choice extends string>(name: string, choices: readonly Choice[], otherwise: Choice): Choice {
    const isChoice = (value: unknown): boolean => choices.some((choice) => choice === value);
    return this.#read(name, otherwise, `one of ${choices.join(', ')}`, isChoice);
  }

  flag(name: string, otherwise: boolean): boolean {
    return this.#read(name, otherwise, 'true or false', (value) => typeof value === 'boolean');
  }

  object(name: string, otherwise: Readonly<Record<string, unknown>>): OptionReader {
    this.#known.add(name);
    return new OptionReader(this.#values.get(name) ?? otherwise, `${this.#path}${name}.`, this.errors);
  }

  /** Adds an error for every field that was not read. */
  rejectUnknown(): void {
    for (const name of this.#values.keys())
      if (!this.#known.has(name)) this.addError(`${this.#path}${name}: no such option`);
  }

  #read<Value, Default>(
    name: string,
    otherwise: Default,
    expected: string,
    isValid: (value: unknown) => boolean,
  ): Value | Default {
    this.#known.add(name);
    const value = this.#values.get(name);
    if (value === undefined) return otherwise;
    if (isValid(value)) return value as Value;
    this.addError(`${this.#path}${name}: expected ${expected}, got ${show(value)}`);
    return otherwise;
  }
}

function show(value: unknown): string {
  return typeof value === 'number' ? String(value) : (JSON.stringify(value) ?? String(value)).slice(0, 100);
}
