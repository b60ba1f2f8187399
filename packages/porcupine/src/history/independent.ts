import { problem, show } from './event.ts';
import type { RawEvent } from './event.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * Extracts the keys from values of the form `[key, value]`, which Jepsen's independent workloads record. The first
 * invocation determines whether the history has such keys.
 */
export class IndependentKeys {
  #independent: boolean | undefined;
  /**
   * The key of each process's last invocation. It is remembered because an `info` or `fail` event may have an error in
   * place of the value.
   */
  readonly #invoked = new Map<unknown, unknown>();
  readonly #expected: string;
  readonly #readsFlatCas: boolean;

  /**
   * @param expected describes a value with a key in the syntax of the format, for error messages.
   * @param readsFlatCas whether a compare-and-set may be `[key, expected, new]`. If not, such a value is left to the
   * model.
   * @param isKeyless whether values never contain a key, whatever they look like.
   */
  constructor({ expected = '"value" to be [key, value]', readsFlatCas = false, isKeyless = false } = {}) {
    if (isKeyless) this.#independent = false;
    this.#expected = expected;
    this.#readsFlatCas = readsFlatCas;
  }

  /** Returns the event unchanged if it has no key to extract. */
  separate<T extends Fields>(event: T, raw: Pick<RawEvent, 'line' | 'locate'>): T {
    if (this.#independent === false || event['process'] === 'nemesis' || (event['key'] ?? null) !== null)
      return event;
    const flat = isFlatCas(event['f'], event['value']) ? event['value'] : undefined;
    const value = flat !== undefined && this.#readsFlatCas ? [flat[0], flat.slice(1)] : event['value'];
    if (event['type'] !== 'invoke') return this.#independent === true ? this.#complete(event, value) : event;
    this.#independent ??= isKeyed(event['f'], value);
    if (!this.#independent) return event;
    if (flat !== undefined && !this.#readsFlatCas) {
      this.#invoked.set(event['process'], flat[0]);
      return event;
    }
    if (!isKeyed(event['f'], value)) {
      throw problem(raw, 'INVALID_VALUE', `${this.#expected}, as in the first operation`, show(value));
    }
    this.#invoked.set(event['process'], value[0]);
    return { ...event, key: value[0], value: value[1] };
  }

  #complete<T extends Fields>(event: T, value: unknown): T {
    const key = this.#invoked.get(event['process']);
    if (!Array.isArray(value) || value.length !== 2 || value[0] !== key) return { ...event, key };
    // `[1, 2]` may also be the arguments of a compare-and-set, without a key.
    const isAnswer = isKeyed(event['f'], value) || typeof value[1] === 'boolean';
    return isAnswer ? { ...event, key, value: value[1] as unknown } : { ...event, key };
  }
}

function isFlatCas(f: unknown, value: unknown): value is readonly [string | number, unknown, unknown] {
  return (
    f === 'cas' &&
    Array.isArray(value) &&
    value.length === 3 &&
    ['string', 'number'].includes(typeof value[0])
  );
}

function isKeyed(f: unknown, value: unknown): value is readonly [string | number, unknown] {
  if (!Array.isArray(value) || value.length !== 2) return false;
  const [key, rest] = value as [unknown, unknown];
  return (typeof key === 'string' || typeof key === 'number') && (f !== 'cas' || Array.isArray(rest));
}
