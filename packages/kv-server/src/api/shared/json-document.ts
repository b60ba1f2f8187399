import { parseJson } from './input.ts';
import { invalid, JsonReader, PIECE_BYTES } from './json-reader.ts';
import { fromLongBase64, noBase64, toBytes, type Encoding } from './values.ts';
import { runInSteps, type Throttle, type Work } from './work.ts';

/** Up to this size, `JSON.parse` is fast on any input. */
const SMALL_BYTES = 16_384;
/**
 * A longer string can only be a key or a value. The schemas check only the type of such strings, so a placeholder can
 * stand in for them.
 */
const SHORT_BYTES = 64;
/** The limit on JSON values in a document, which is more than the largest valid transaction has. */
export const MAX_VALUES = 16_384;
export const MAX_DEPTH = 32;
/** The corresponding limits for the etcd API, whose transactions may be wider and deeper. */
export const MAX_EXACT_VALUES = 65_536;
const EXACT_LIMITS = { values: MAX_EXACT_VALUES, depth: 390 } as const;
const LIMITS = { values: MAX_VALUES, depth: MAX_DEPTH } as const;
const VALUES_PER_TICK = 1_024;
/**
 * Prefix of the placeholder for a long string in {@link JsonDocument.root}: a lone surrogate, which valid
 * text never contains.
 */
const PLACEHOLDER = '\ud800';
const BYTE_ORDER_MARK = [0xef, 0xbb, 0xbf] as const;

interface LongString {
  readonly utf8: Uint8Array;
  /** The decoded bytes; null unless the document declares base64 and the string is valid base64. */
  readonly bytes: Uint8Array | null;
}

/** JSON that a client sent. */
export class JsonDocument {
  /** The value as `JSON.parse` returns it, except that long strings are replaced by placeholders. */
  readonly root: unknown;
  readonly #long: readonly LongString[];

  constructor(root: unknown, long: readonly LongString[] = []) {
    this.root = root;
    this.#long = long;
  }

  /** Decodes a string or placeholder of {@link root}; `name` is for the error. Throws {@link ApiError}. */
  bytesOf(name: string, text: string, encoding: Encoding): Uint8Array {
    const long = text.startsWith(PLACEHOLDER) ? this.#long[Number(text.slice(1))] : undefined;
    if (long === undefined) return toBytes(name, text, encoding);
    if (encoding === 'utf8') return long.utf8;
    if (long.bytes === null) throw noBase64(name);
    return long.bytes;
  }
}

/**
 * Parses JSON. A large body is parsed in throttled steps, and `body` may be overwritten. Long strings are decoded as
 * base64 only if the root object asks for that in `encoding` or `keyEncoding`. Throws {@link ApiError}.
 */
export async function readDocument(body: Uint8Array, throttle: Throttle): Promise<JsonDocument> {
  if (body.length <= SMALL_BYTES) return new JsonDocument(parseJson(body));
  const reader = new DocumentReader(body, false);
  const [root] = await runInSteps(reader.read(1), throttle);
  const { encoding, keyEncoding } = (root ?? {}) as Record<string, unknown>;
  const isBase64 = encoding === 'base64' || keyEncoding === 'base64';
  const long: LongString[] = [];
  for (const utf8 of reader.long) {
    // The document may use base64 only for keys or only for values, so a string that fails to decode is not an error
    // yet.
    const bytes = isBase64 ? await fromLongBase64('', utf8, throttle).catch(() => null) : null;
    long.push({ utf8, bytes });
  }
  return new JsonDocument(root, long);
}

/**
 * Parses JSON for protobuf's JSON mapping. Long strings are not replaced by placeholders. Integers of 16 digits or more
 * become strings, so that 64-bit ids stay exact. Resolves with up to `most` consecutive top-level values. `scale`
 * multiplies the limit on nested values. Overwrites `body`. Throws {@link ApiError}.
 */
export async function readExactJson(
  body: Uint8Array,
  throttle: Throttle,
  most = 1,
  scale = 1,
): Promise<readonly unknown[]> {
  const hasMark = BYTE_ORDER_MARK.every((byte, at) => body[at] === byte);
  const json = hasMark ? body.subarray(BYTE_ORDER_MARK.length) : body;
  return await runInSteps(new DocumentReader(json, true, scale).read(most), throttle);
}

class DocumentReader {
  readonly long: Uint8Array[] = [];
  readonly #reader: JsonReader;
  readonly #isExact: boolean;
  readonly #maxValues: number;
  #count = 0;
  /** The input offset at the last yield. */
  #yieldedAt = 0;

  constructor(body: Uint8Array, isExact: boolean, scale = 1) {
    this.#isExact = isExact;
    this.#maxValues = isExact ? EXACT_LIMITS.values * scale : LIMITS.values;
    this.#reader = new JsonReader(body);
  }

  *read(most: number): Work<readonly unknown[]> {
    const roots = [yield* this.#value(0)];
    while (roots.length < most && this.#reader.next() !== '') roots.push(yield* this.#value(0));
    this.#reader.end();
    return roots;
  }

  *#value(depth: number): Work<unknown> {
    const most = this.#isExact ? EXACT_LIMITS : LIMITS;
    if (++this.#count > this.#maxValues)
      throw invalid(
        `it has more than ${this.#maxValues} values${this.#isExact ? ' (--max-transaction-keys)' : ''}`,
      );
    if (depth > most.depth) throw invalid(`it is nested deeper than ${most.depth}`);
    const { at } = this.#reader;
    if (at - this.#yieldedAt > PIECE_BYTES || this.#count % VALUES_PER_TICK === 0) {
      this.#yieldedAt = at;
      yield PIECE_BYTES;
    }
    switch (this.#reader.next()) {
      case '{':
        return yield* this.#object(depth);
      case '[':
        return yield* this.#array(depth);
      case '"': {
        const text = yield* this.#reader.string();
        if (text.length <= SHORT_BYTES || this.#isExact) return Buffer.from(text).toString();
        return `${PLACEHOLDER}${this.long.push(text) - 1}`;
      }
      default:
        return this.#reader.scalar(this.#isExact);
    }
  }

  *#object(depth: number): Work<unknown> {
    const members: [string, unknown][] = [];
    const reader = this.#reader;
    reader.expect('{');
    while (reader.next() !== '}') {
      if (members.length > 0) reader.expect(',');
      const name = yield* reader.string();
      if (name.length > SHORT_BYTES) throw invalid('it has unknown fields');
      reader.expect(':');
      members.push([Buffer.from(name).toString(), yield* this.#value(depth + 1)]);
    }
    reader.expect('}');
    return Object.fromEntries(members);
  }

  *#array(depth: number): Work<unknown> {
    const items: unknown[] = [];
    const reader = this.#reader;
    reader.expect('[');
    while (reader.next() !== ']') {
      if (items.length > 0) reader.expect(',');
      items.push(yield* this.#value(depth + 1));
    }
    reader.expect(']');
    return items;
  }
}
