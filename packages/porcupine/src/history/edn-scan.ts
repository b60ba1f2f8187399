import { cut } from './event.ts';
import type { TextParser } from './lines.ts';
import { HistoryTextError } from './place.ts';
import type { Place } from './place.ts';

/** No real operation is nested this deeply. */
const MAX_DEPTH = 64;
const CLOSERS: Readonly<Record<string, string>> = { '{': '}', '[': ']', '(': ')' };
/** The characters that can be skipped inside a map: all except brackets, quotes, comments, escapes and line ends. */
const PLAIN = /[^"\\;{}()[\]\n]+/y;
const IN_TEXT = /[^"\\\n]+/y;
const BETWEEN = /[\s,]/;
const TOKEN_END = /[\s,;"{}()[\]]/;

/** The differences between EDN and JSON. JSON has neither comments nor tags, and calls its maps objects. */
export interface MapSyntax {
  readonly code: 'INVALID_EDN' | 'INVALID_JSON';
  /** The description of the expected input, for the error about a missing map. */
  readonly expected: string;
}

const EDN: MapSyntax = {
  code: 'INVALID_EDN',
  expected: 'a map for each operation, such as {:process 0, :type :invoke, :f :read, :value nil}',
};

type Mode = 'between' | 'token' | 'comment' | 'map' | 'map comment' | 'text';

/**
 * Splits a text in Extensible Data Notation into its maps, which either follow one another or are contained in one
 * vector or list. It drops tags and commas before a map, and values that follow `#_`. It holds at most one map in
 * memory, and limits that map's length. It can also split JSON, which has the same brackets and quotes.
 */
export class EdnSplitter implements TextParser {
  readonly #onMap: (text: string, place: Place) => void;
  readonly #limit: number;
  readonly #syntax: MapSyntax;
  #mode: Mode = 'between';
  #line = 1;
  /** The offset of the current chunk minus the offset of the current line. */
  #column = 0;
  /** The closing brackets that the current map still needs, from the outermost to the innermost. */
  #closers = '';
  /** The closing bracket of the vector or list that holds all maps. */
  #container = '';
  #token = '';
  /** The number of upcoming values to drop. Each `#_` drops one value, so `#_ #_` drops two. */
  #discards = 0;
  /** Whether the next character is escaped. */
  #escaped = false;
  #held = '';
  #start: Place = { line: 1, column: 1 };

  constructor(onMap: (text: string, place: Place) => void, limit: number, syntax = EDN) {
    this.#onMap = onMap;
    this.#limit = limit;
    this.#syntax = syntax;
  }

  write(text: string): void {
    let from = 0;
    for (let at = 0; at < text.length;) {
      const wasInside = this.#isInside();
      if (!wasInside) from = at;
      at = this.#step(text, at);
      if (wasInside && !this.#isInside()) {
        this.#hold(text.slice(from, at));
        this.#hand();
      }
    }
    if (this.#isInside()) this.#hold(text.slice(from));
    this.#column += text.length;
  }

  end(): void {
    const place = { line: this.#line, column: this.#column + 1 };
    if (this.#mode === 'token') this.#endToken('', place);
    const open = this.#mode === 'text' ? '"' : (this.#closers.at(-1) ?? this.#container);
    if (open === '') return;
    throw this.#faultAt(place, `a closing ${open}`, 'the end of the text');
  }

  #isInside(): boolean {
    return this.#closers !== '';
  }

  /** Consumes the character at `at` and any similar ones after it, and returns the next offset. */
  #step(text: string, at: number): number {
    const char = text[at]!;
    if (this.#escaped) this.#escaped = false;
    else if (this.#mode === 'map') {
      PLAIN.lastIndex = at;
      if (PLAIN.test(text)) return PLAIN.lastIndex;
      this.#stepInMap(char, text, at);
    } else if (this.#mode === 'text') {
      IN_TEXT.lastIndex = at;
      if (IN_TEXT.test(text)) return IN_TEXT.lastIndex;
      if (char === '\\') this.#escaped = true;
      else if (char === '"') this.#mode = 'map';
    } else if (this.#mode === 'comment' || this.#mode === 'map comment') {
      const end = text.indexOf('\n', at);
      if (end < 0) return text.length;
      if (end > at) return end;
      this.#mode = this.#mode === 'comment' ? 'between' : 'map';
    } else {
      this.#stepBetween(char, text, at);
    }
    if (char === '\n') {
      this.#line += 1;
      this.#column = -at - 1;
    }
    return at + 1;
  }

  #stepInMap(char: string, text: string, at: number): void {
    const closer = CLOSERS[char];
    if (char === '"') this.#mode = 'text';
    else if (char === ';') this.#mode = 'map comment';
    else if (char === '\\') this.#escaped = true;
    else if (closer !== undefined) {
      if (this.#closers.length >= MAX_DEPTH)
        throw this.#fault(at, `values nested at most ${MAX_DEPTH} deep`, char);
      this.#closers += closer;
    } else if (char !== '\n') {
      const expected = this.#closers.at(-1);
      if (char !== expected) throw this.#fault(at, `a closing ${expected}`, cut(text.slice(at, at + 20)));
      this.#closers = this.#closers.slice(0, -1);
      if (this.#closers === '') this.#mode = 'between';
    }
  }

  #stepBetween(char: string, text: string, at: number): void {
    if (this.#mode === 'token') {
      // `#_` needs no separator between it and the value that it drops.
      if (this.#token !== '#_' && !TOKEN_END.test(char)) {
        this.#token += char;
        if (this.#token.length > this.#limit) throw this.#fault(at, this.#syntax.expected, 'something else');
        return;
      }
      this.#endToken(char, this.#placeAt(at));
    }
    if (BETWEEN.test(char)) return;
    const isEdn = this.#syntax === EDN;
    const isDropped = this.#discards > 0;
    if (char === ';' && isEdn) this.#mode = 'comment';
    else if (char === '{' || (isDropped && (char === '[' || char === '('))) {
      this.#start = this.#placeAt(at);
      this.#closers = CLOSERS[char]!;
      this.#mode = 'map';
    } else if ((char === '[' || (char === '(' && isEdn)) && this.#container === '') {
      this.#container = CLOSERS[char]!;
    } else if (char === this.#container && !isDropped) this.#container = '';
    else if (isEdn && (char === '#' || (isDropped && !TOKEN_END.test(char)))) {
      this.#mode = 'token';
      this.#token = char;
    } else throw this.#fault(at, this.#syntax.expected, cut(text.slice(at, at + 81)));
  }

  /**
   * Handles the end of a token between maps. A tag may be followed by a value, and `#_` drops the next value. `#{`
   * would begin a set, which is not allowed here.
   */
  #endToken(next: string, place: Place): void {
    if (next === '' || this.#token === '#') {
      const found = next === '' ? 'the end of the text' : cut(this.#token + next);
      throw this.#faultAt(place, this.#syntax.expected, found);
    }
    if (this.#token === '#_') this.#discards += 1;
    // This token is a name or a number that a preceding `#_` drops.
    else if (!this.#token.startsWith('#')) this.#discards -= 1;
    this.#mode = 'between';
  }

  #hold(text: string): void {
    if (this.#held.length + text.length > this.#limit) {
      const expected = `at most ${this.#limit} characters in an operation`;
      throw new HistoryTextError('EVENT_TOO_LONG', this.#start, expected, 'more');
    }
    this.#held += text;
  }

  #hand(): void {
    const text = this.#held;
    this.#held = '';
    if (this.#discards > 0) this.#discards -= 1;
    else this.#onMap(text, this.#start);
  }

  #placeAt(at: number): Place {
    return { line: this.#line, column: this.#column + at + 1 };
  }

  #fault(at: number, expected: string, found: string): HistoryTextError {
    return this.#faultAt(this.#placeAt(at), expected, found);
  }

  #faultAt(place: Place, expected: string, found: string): HistoryTextError {
    return new HistoryTextError(this.#syntax.code, place, expected, found);
  }
}
