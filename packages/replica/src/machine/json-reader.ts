import { unreadable } from './format.ts';
import { PIECE_SIZE } from './json-splitter.ts';

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const SPACE = 0x20;
const LETTER_U = 0x75;
/** The minimum size of a piece. It is long enough for any number or escape sequence. */
const LEAST_PIECE_BYTES = 32;

/**
 * Decodes JSON as its chunks arrive. `JSON.parse` gets one piece at a time, so no string has to hold the whole text,
 * and the event loop can run whenever a chunk is read.
 */
export async function readJson(chunks: AsyncIterable<Uint8Array>, pieceBytes = PIECE_SIZE): Promise<unknown> {
  return await new JsonReader(chunks, Math.max(pieceBytes, LEAST_PIECE_BYTES)).all();
}

class JsonReader {
  readonly #chunks: AsyncIterator<Uint8Array>;
  readonly #pieceBytes: number;
  /** The bytes that were read from the chunks and have not been decoded yet. */
  #bytes: Buffer = Buffer.alloc(0);

  constructor(chunks: AsyncIterable<Uint8Array>, pieceBytes: number) {
    this.#chunks = chunks[Symbol.asyncIterator]();
    this.#pieceBytes = pieceBytes;
  }

  async all(): Promise<unknown> {
    const value = await this.#value();
    if ((await this.#peek()) !== undefined) throw malformed();
    return value;
  }

  async #value(): Promise<unknown> {
    const first = await this.#peek();
    if (first === QUOTE) return await this.#string();
    if (first === OPEN_ARRAY) return await this.#array();
    if (first === OPEN_OBJECT) return await this.#object();
    const piece = await this.#piece();
    const end = piece.findIndex((byte) => byte === COMMA || byte === CLOSE_ARRAY || byte === CLOSE_OBJECT);
    return parse(this.#take(end < 0 ? piece.length : end));
  }

  async #array(): Promise<unknown[]> {
    const array: unknown[] = [];
    await this.#children(
      CLOSE_ARRAY,
      (text) => {
        for (const element of parse(`[${text}]`) as unknown[]) array.push(element);
      },
      async () => void array.push(await this.#value()),
    );
    return array;
  }

  async #object(): Promise<object> {
    const object: Record<string, unknown> = {};
    await this.#children(
      CLOSE_OBJECT,
      (text) => {
        const part = parse(`{${text}}`) as Record<string, unknown>;
        for (const key of Object.keys(part)) define(object, key, part[key]);
      },
      async () => {
        const key = await this.#string();
        await this.#expect(COLON);
        define(object, key, await this.#value());
      },
    );
    return object;
  }

  /**
   * Reads an array or object. `addAll` gets the text of as many children as fit into a piece. `addOne` reads a single
   * child that is larger than a piece.
   */
  async #children(close: number, addAll: (text: string) => void, addOne: () => Promise<void>): Promise<void> {
    this.#take(1);
    while ((await this.#peek()) !== close) {
      const end = endOfChildren(await this.#piece());
      if (end > 0) addAll(this.#take(end));
      else await addOne();
      if ((await this.#peek()) !== close) await this.#expect(COMMA);
    }
    this.#take(1);
  }

  async #string(): Promise<string> {
    await this.#expect(QUOTE);
    let text = '';
    while ((await this.#piece())[0] !== QUOTE) {
      const end = endOfCharacters(this.#bytes.subarray(0, this.#pieceBytes));
      if (end === 0) throw malformed();
      text += parse(`"${this.#take(end)}"`) as string;
    }
    this.#take(1);
    return text;
  }

  async #expect(byte: number): Promise<void> {
    if ((await this.#peek()) !== byte) throw malformed();
    this.#take(1);
  }

  /** Skips white space, and returns the next byte. */
  async #peek(): Promise<number | undefined> {
    for (;;) {
      const [first] = await this.#piece();
      if (first === undefined || first > SPACE) return first;
      this.#take(1);
    }
  }

  /** Returns the next piece without consuming it. The piece is shorter only at the end of the text. */
  async #piece(): Promise<Buffer> {
    const parts: Uint8Array[] = [this.#bytes];
    for (let length = this.#bytes.length; length < this.#pieceBytes;) {
      const next = await this.#chunks.next();
      if (next.done === true) break;
      parts.push(next.value);
      length += next.value.length;
    }
    if (parts.length > 1) this.#bytes = Buffer.concat(parts);
    return this.#bytes.subarray(0, this.#pieceBytes);
  }

  #take(length: number): string {
    const text = this.#bytes.toString('utf8', 0, length);
    this.#bytes = this.#bytes.subarray(length);
    return text;
  }
}

/**
 * Returns the offset at which the last complete child ends, in a piece that begins with a child. Returns 0 if the first
 * child is longer than the piece.
 */
function endOfChildren(piece: Uint8Array): number {
  let end = 0;
  let depth = 0;
  for (let at = 0; at < piece.length; at++) {
    const byte = piece[at];
    if (byte === QUOTE) {
      for (at++; at < piece.length && piece[at] !== QUOTE; at++) if (piece[at] === BACKSLASH) at++;
    } else if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) depth++;
    else if (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) {
      if (depth-- === 0) return at;
    } else if (byte === COMMA && depth === 0) end = at;
  }
  return end;
}

/**
 * Returns the offset at which a piece of a string can be cut. This is the closing quote if the piece has one, and
 * otherwise the start of the piece's last character or escape sequence.
 */
function endOfCharacters(piece: Uint8Array): number {
  let end = 0;
  for (let at = 0; at < piece.length; at++) {
    const byte = piece[at] as number;
    if (byte === QUOTE) return at;
    const continuesCharacter = (byte & 0xc0) === 0x80;
    if (!continuesCharacter) end = at;
    if (byte === BACKSLASH) at += piece[at + 1] === LETTER_U ? 5 : 1;
  }
  return end;
}

/** Sets a property safely: a plain assignment to `__proto__` would change the prototype. */
function define(object: Record<string, unknown>, key: string, value: unknown): void {
  if (key in Object.prototype)
    Object.defineProperty(object, key, { value, writable: true, enumerable: true, configurable: true });
  else object[key] = value;
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw malformed();
  }
}

function malformed(): Error {
  return unreadable('the snapshot', 'its state is not JSON, so it was not written by a replica');
}
