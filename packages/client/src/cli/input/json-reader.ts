import { isExactNumber } from '../../util/json-numbers.ts';
import { UsageError } from '../io.ts';
import { quoted } from '../../text/safe-text.ts';

const MAX_DEPTH = 128;
const [TAB, LINE_FEED, RETURN, SPACE, QUOTE, BACKSLASH] = [0x09, 0x0a, 0x0d, 0x20, 0x22, 0x5c];
const NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
const WORDS = new Map([
  ['true', true],
  ['false', false],
  ['null', null],
]);

export type JsonObject = Readonly<Record<string, unknown>>;

export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/**
 * Reads a sequence of JSON values from valid UTF-8. Unlike `JSON.parse`, it tracks line numbers, and refuses input that
 * parsing would silently alter. That includes a repeated field, a lone surrogate and, with `exactNumbers`, a number
 * that would lose digits. Throws {@link UsageError}.
 */
export class JsonReader {
  readonly #bytes: Buffer;
  readonly #exactNumbers: boolean;
  readonly #lines = new Map<unknown, number>();
  #at = 0;
  #line = 1;

  constructor(bytes: Buffer, { exactNumbers }: { readonly exactNumbers: boolean }) {
    this.#bytes = bytes;
    this.#exactNumbers = exactNumbers;
  }

  /** The number of the line that the reader has reached. */
  get line(): number {
    return this.#line;
  }

  /** The line on which an object or array begins. It must be part of the value that was read last. */
  lineOf(value: unknown): number | undefined {
    return this.#lines.get(value);
  }

  /** Whether another value follows. */
  hasMore(): boolean {
    // Each of several concatenated files may begin with a byte order mark.
    while (this.#peek() === '\xef' && this.#bytes.toString('utf8', this.#at, this.#at + 3) === '\uFEFF')
      this.#at += 3;
    return this.#peek() !== '';
  }

  read(): unknown {
    this.#lines.clear();
    return this.#value(0);
  }

  /** The next value or, if that is an array, its elements one at a time. */
  *readElements(): Generator<unknown> {
    if (!this.#take('[')) yield this.read();
    else if (!this.#take(']'))
      do yield this.read();
      while (this.#continues(']'));
  }

  #value(depth: number): unknown {
    if (depth > MAX_DEPTH) throw new UsageError(`line ${this.#line} is nested deeper than ${MAX_DEPTH}`);
    if (this.#take('{')) return this.#object(depth);
    if (this.#take('[')) return this.#array(depth);
    return this.#peek() === '"' ? this.#string() : this.#scalar();
  }

  #object(depth: number): JsonObject {
    const line = this.#line;
    const fields = new Map<string, unknown>();
    if (!this.#take('}'))
      do {
        if (this.#peek() !== '"') throw this.#unexpected('a name in double quotes');
        const name = this.#string();
        if (fields.has(name)) throw new UsageError(`line ${this.#line} repeats the field ${quoted(name)}`);
        if (!this.#take(':')) throw this.#unexpected('a colon');
        fields.set(name, this.#value(depth + 1));
      } while (this.#continues('}'));
    const object = Object.fromEntries(fields);
    this.#lines.set(object, line);
    return object;
  }

  #array(depth: number): unknown[] {
    const elements: unknown[] = [];
    this.#lines.set(elements, this.#line);
    if (!this.#take(']'))
      do elements.push(this.#value(depth + 1));
      while (this.#continues(']'));
    return elements;
  }

  #string(): string {
    const bytes = this.#bytes;
    const start = this.#at;
    let isEscaped = false;
    let end = start + 1;
    for (; bytes[end] !== QUOTE; end++) {
      if ((bytes[end] ?? 0) < SPACE)
        throw this.#invalid('a string is not closed, or has a control character without an escape');
      if (bytes[end] !== BACKSLASH) continue;
      isEscaped = true;
      end++;
    }
    this.#at = end + 1;
    return isEscaped ? this.#unescape(start) : bytes.toString('utf8', start + 1, end);
  }

  #unescape(start: number): string {
    let text: string;
    try {
      text = JSON.parse(this.#bytes.toString('utf8', start, this.#at)) as string;
    } catch {
      throw this.#invalid('a string has an unknown escape; write a backslash as \\\\');
    }
    const lone = /\p{Surrogate}/u.exec(text)?.[0];
    if (lone === undefined) return text;
    throw new UsageError(
      `line ${this.#line} has the lone surrogate ${quoted(lone)}, which UTF-8 cannot hold`,
    );
  }

  #scalar(): unknown {
    let end = this.#at;
    while (/[\w.+-]/.test(String.fromCharCode(this.#bytes[end] ?? 0))) end++;
    const text = this.#bytes.toString('latin1', this.#at, end);
    if (!WORDS.has(text) && !NUMBER.test(text)) throw this.#unexpected('a value');
    this.#at = end;
    if (WORDS.has(text)) return WORDS.get(text);
    if (this.#exactNumbers && !isExactNumber(text))
      throw new UsageError(`line ${this.#line}: the number ${text} would lose digits`);
    return Number(text);
  }

  /** Consumes either a comma or the `close` character. Returns true if another member follows. */
  #continues(close: string): boolean {
    if (this.#take(',')) return true;
    if (this.#take(close)) return false;
    throw this.#unexpected(`a comma or ${close}`);
  }

  #take(character: string): boolean {
    if (this.#peek() !== character) return false;
    this.#at++;
    return true;
  }

  /** Skips white space and returns the next byte as a character; empty at the end. */
  #peek(): string {
    for (; ; this.#at++) {
      const byte = this.#bytes[this.#at];
      if (byte === undefined) return '';
      if (byte === LINE_FEED || (byte === RETURN && this.#bytes[this.#at + 1] !== LINE_FEED)) this.#line++;
      else if (byte !== SPACE && byte !== TAB && byte !== RETURN) return String.fromCharCode(byte);
    }
  }

  #unexpected(expected: string): UsageError {
    const [next] = this.#bytes.toString('utf8', this.#at, this.#at + 4);
    const found = next === undefined ? 'end' : `token ${quoted(next)}`;
    return this.#invalid(`Unexpected ${found}; expected ${expected}`);
  }

  #invalid(why: string): UsageError {
    return new UsageError(`line ${this.#line} is not valid JSON: ${why}`);
  }
}
