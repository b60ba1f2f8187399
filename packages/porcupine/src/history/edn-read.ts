import { cut } from './event.ts';
import { HistoryTextError, placeAfter } from './place.ts';
import type { Place } from './place.ts';

/**
 * The JavaScript form of an EDN value. `nil` becomes `null`. Keywords and symbols become strings, and a keyword keeps
 * its colon so that `:a` differs from `"a"`. Vectors, lists and sets become arrays, and maps become objects.
 */
export type Edn = string | number | boolean | null | readonly Edn[] | { readonly [name: string]: Edn };

export interface EdnField {
  readonly value: Edn;
  /** Offset of the value in the text. */
  readonly at: number;
  /**
   * Set if the value cannot be read. The value is then its raw text, which is enough for fields that the checker
   * ignores.
   */
  readonly fault?: HistoryTextError;
}

const SETS = new WeakSet<readonly unknown[]>();

/** Whether an array was written as a set, so that the order of its elements means nothing. */
export function isEdnSet(array: readonly unknown[]): boolean {
  return SETS.has(array);
}

/** No real operation is nested this deeply. */
const MAX_DEPTH = 200;
const BLANK = /[\s,]/;
const TOKEN = /[^\s,;"{}()[\]]*/y;
const RUN = /[^"\\]+/y;
const ESCAPES: Readonly<Record<string, string>> = {
  n: '\n',
  t: '\t',
  r: '\r',
  b: '\b',
  f: '\f',
  '"': '"',
  '\\': '\\',
};
const CHARACTERS: Readonly<Record<string, string>> = {
  newline: '\n',
  return: '\r',
  space: ' ',
  tab: '\t',
  backspace: '\b',
  formfeed: '\f',
};
const INTEGER = /^[+-]?\d+N?$/;
const DECIMAL = /^[+-]?\d+(?:\.\d*)?(?:[eE][+-]?\d+)?M?$/;

/**
 * Parses the text of one map. The leading colons are removed from the names of its fields.
 *
 * @param start where the text begins, for errors.
 */
export function readEdnMap(text: string, start: Place): ReadonlyMap<string, EdnField> {
  const reader = new EdnReader(text, start);
  return reader.fields();
}

/** Reads the text of one value. */
export function readEdnValue(text: string, start: Place): Edn {
  return new EdnReader(text, start).whole();
}

/**
 * Copies a substring, because V8 keeps the whole original text alive for a substring of 13 characters or more. Slicing
 * a concatenated string forces V8 to make a copy first.
 */
function detached(text: string): string {
  return text.length < 13 ? text : ` ${text}`.slice(1);
}

class EdnReader {
  readonly #text: string;
  readonly #start: Place;
  #at = 0;
  #depth = 0;
  /** The error for the first value that is in a legal position but cannot be read. */
  #unread: HistoryTextError | undefined;

  constructor(text: string, start: Place) {
    this.#text = text;
    this.#start = start;
  }

  whole(): Edn {
    const value = this.#read();
    if (!this.#isAtEnd()) throw this.#fault('one value', cut(this.#text.slice(this.#at)));
    if (this.#unread !== undefined) throw this.#unread;
    return value;
  }

  fields(): Map<string, EdnField> {
    const fields = new Map<string, EdnField>();
    const isOutermost = this.#depth === 0;
    this.#at += 1;
    while (!this.#takes('}')) {
      const name = this.#readName();
      if (this.#peeks('}')) throw this.#fault(`a value for ${cut(name)}`, '}');
      const at = this.#at;
      const value = this.#read();
      const fault = isOutermost ? this.#takeUnread() : undefined;
      if (fault === undefined) fields.set(name, { value, at });
      else fields.set(name, { value: this.#text.slice(at, this.#at), at, fault });
    }
    return fields;
  }

  #takeUnread(): HistoryTextError | undefined {
    const fault = this.#unread;
    this.#unread = undefined;
    return fault;
  }

  /** Skips a value that cannot be read, since it may be in a field that the checker ignores. */
  #passOver(from: number, end: number, expected: string, found: string): null {
    this.#at = from;
    this.#unread ??= this.#fault(expected, found);
    this.#at = end;
    return null;
  }

  #read(): Edn {
    // Tags and discarded values count as nesting too.
    if (this.#depth >= MAX_DEPTH) throw this.#fault(`values nested at most ${MAX_DEPTH} deep`, 'more');
    this.#depth += 1;
    const value = this.#readNext();
    this.#depth -= 1;
    return typeof value === 'string' ? detached(value) : value;
  }

  #readNext(): Edn {
    this.#skip();
    const char = this.#text[this.#at];
    switch (char) {
      case '{':
        return Object.fromEntries([...this.fields()].map(([name, { value }]) => [name, value]));
      case '[':
        return this.#readMany(']');
      case '(':
        return this.#readMany(')');
      case '"':
        return this.#readText();
      case '#':
        return this.#readDispatch();
      case '\\':
        return this.#readCharacter();
      default:
        return this.#readAtom();
    }
  }

  #readMany(close: string): Edn[] {
    const values: Edn[] = [];
    this.#at += 1;
    while (!this.#takes(close)) values.push(this.#read());
    return values;
  }

  /** Reads the name of a field. A keyword and a string with the same text are the same name. */
  #readName(): string {
    const name = this.#read();
    if (typeof name === 'string') return name.startsWith(':') ? name.slice(1) : name;
    return JSON.stringify(name);
  }

  #readText(): string {
    let text = '';
    this.#at += 1;
    for (;;) {
      RUN.lastIndex = this.#at;
      if (RUN.test(this.#text)) {
        text += this.#text.slice(this.#at, RUN.lastIndex);
        this.#at = RUN.lastIndex;
      }
      const char = this.#text[this.#at];
      if (char === undefined) throw this.#fault('a closing "', 'the end of the text');
      if (char === '"') break;
      text += this.#readEscape();
    }
    this.#at += 1;
    return text;
  }

  #readEscape(): string {
    const code = /^\\u([0-9a-fA-F]{4})/.exec(this.#text.slice(this.#at, this.#at + 6))?.[1];
    const plain =
      code === undefined ? ESCAPES[this.#text[this.#at + 1] ?? ''] : String.fromCharCode(parseInt(code, 16));
    if (plain === undefined) {
      const found = this.#text.slice(this.#at, this.#at + 2);
      this.#passOver(this.#at, this.#at + 2, 'an escape such as \\n or \\"', found);
      return '';
    }
    this.#at += code === undefined ? 2 : 6;
    return plain;
  }

  #readCharacter(): string | null {
    const from = this.#at;
    this.#at += 2;
    const name = this.#text.slice(from + 1, this.#at) + this.#token();
    if ([...name].length === 1) return name;
    const code = /^u([0-9a-fA-F]{4})$/.exec(name)?.[1];
    const char = code === undefined ? CHARACTERS[name] : String.fromCharCode(parseInt(code, 16));
    if (char !== undefined) return char;
    return this.#passOver(from, this.#at, 'a character such as \\a or \\newline', cut(`\\${name}`));
  }

  /** `#{…}` is a set, and `#tag value` is read as the value. Clojure also prints forms that are not valid EDN. */
  #readDispatch(): Edn {
    const from = this.#at++;
    const next = this.#text[this.#at];
    if (next === '{') {
      const set = this.#readMany('}');
      SETS.add(set);
      return set;
    }
    if (next === '"') this.#readText();
    else if (next === '<') this.#at = endOfOldObject(this.#text, this.#at);
    else {
      const tag = this.#token();
      if (tag === '') throw this.#fault('a tag after #', cut(this.#text.slice(this.#at)));
      // A tag that begins with # or ' is a special number, such as ##NaN, or a variable. Any other tag is followed by a
      // value.
      if (!/^[#']/.test(tag)) {
        const value = this.#read();
        if (tag !== 'object') return value;
      }
    }
    return this.#passOver(from, this.#at, 'a value', cut(this.#text.slice(from)));
  }

  #readAtom(): Edn {
    const from = this.#at;
    const token = this.#token();
    if (token === 'nil') return null;
    if (token === 'true') return true;
    if (token === 'false') return false;
    if (token !== '' && token !== ':' && !/^[+-]?\d/.test(token)) return token;
    if (INTEGER.test(token)) {
      const number = Number(token.replace('N', ''));
      // Keep a large integer as a string. 64-bit ids are common, and rounding could make two of them equal.
      return Number.isSafeInteger(number) ? number : String(BigInt(token.replace('N', '')));
    }
    if (DECIMAL.test(token)) return Number(token.replace('M', ''));
    const rest = cut(this.#text.slice(from));
    if (token !== '' && token !== ':') return this.#passOver(from, this.#at, 'a number', rest);
    this.#at = from;
    throw this.#fault('a value', rest === '' ? 'the end' : rest);
  }

  #token(): string {
    TOKEN.lastIndex = this.#at;
    TOKEN.test(this.#text);
    const token = this.#text.slice(this.#at, TOKEN.lastIndex);
    this.#at = TOKEN.lastIndex;
    return token;
  }

  /** Skips whitespace, comments, and values that `#_` discards. */
  #skip(): void {
    for (;;) {
      const char = this.#text[this.#at];
      if (char === undefined) return;
      if (BLANK.test(char)) this.#at += 1;
      else if (char === ';') {
        const end = this.#text.indexOf('\n', this.#at);
        this.#at = end < 0 ? this.#text.length : end;
      } else if (this.#text.startsWith('#_', this.#at)) {
        this.#at += 2;
        const unread = this.#unread;
        this.#read();
        this.#unread = unread;
      } else return;
    }
  }

  #isAtEnd(): boolean {
    this.#skip();
    return this.#at >= this.#text.length;
  }

  #peeks(char: string): boolean {
    this.#skip();
    return this.#text[this.#at] === char;
  }

  #takes(char: string): boolean {
    if (!this.#peeks(char)) return false;
    this.#at += 1;
    return true;
  }

  #fault(expected: string, found: string): HistoryTextError {
    return new HistoryTextError(
      'INVALID_EDN',
      placeAfter(this.#start, this.#text, this.#at),
      expected,
      found,
    );
  }
}

/** Finds the end of `#<Name text>`, which is how Clojure printed objects before version 1.7. */
function endOfOldObject(text: string, at: number): number {
  const length = text.slice(at).search(/>(?=[\s,;}\])]|$)/);
  return length < 0 ? text.length : at + length + 1;
}
