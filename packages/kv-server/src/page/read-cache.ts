/** A result, and how long it may be reused. */
export interface Cached<Value> {
  readonly value: Value;
  readonly keepMs: number;
}

/** Caches the reads of a view that polls. The more a read costs the server, the less often it is repeated. */
export class ReadCache {
  readonly #entries = new Map<string, { readonly value: unknown; readonly until: number }>();
  readonly #now: () => number;

  constructor(now = (): number => performance.now()) {
    this.#now = now;
  }

  async get<Value>(key: string, read: () => Promise<Cached<Value>>): Promise<Value> {
    for (const [each, { until }] of this.#entries) if (until <= this.#now()) this.#entries.delete(each);
    const known = this.#entries.get(key);
    if (known !== undefined) return known.value as Value;
    const { value, keepMs } = await read();
    this.#entries.set(key, { value, until: this.#now() + keepMs });
    return value;
  }

  clear(): void {
    this.#entries.clear();
  }
}
