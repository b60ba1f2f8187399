import { cannotBeStored } from './check-machine.ts';
import { childOf, JsonSplitter, PIECE_SIZE, type Run } from './json-splitter.ts';
import { CLOSES_CYCLE, describeFlaw, flawIn, flawOfContainer, within, type Flaw } from './strict-json.ts';

/**
 * The maximum length of a string in Node.js. Members of earlier releases decode a snapshot into one string, so they
 * could not restore a longer snapshot.
 */
const MAX_BYTES = 512 * 1024 * 1024 - 24;

type Work = Generator<void, Flaw | null, undefined>;

/**
 * Encodes a state as JSON, in pieces of bounded work. Throws `invalid_state_machine` if JSON would change the state, or if
 * it is too large.
 */
export function* writeJson(
  state: unknown,
  pieceSize = PIECE_SIZE,
  maxBytes = MAX_BYTES,
): Generator<void, Uint8Array[], undefined> {
  const writer = new JsonWriter(pieceSize, maxBytes);
  const flaw = yield* writer.write(state, []);
  if (flaw !== null) throw cannotBeStored(describeFlaw(flaw, 'snapshot()'));
  writer.flush();
  return writer.chunks;
}

class JsonWriter {
  readonly chunks: Uint8Array[] = [];
  readonly #splitter: JsonSplitter;
  readonly #maxBytes: number;
  #bytes = 0;
  #text = '';

  constructor(pieceSize: number, maxBytes: number) {
    this.#splitter = new JsonSplitter(pieceSize);
    this.#maxBytes = maxBytes;
  }

  *write(value: unknown, ancestors: readonly object[]): Work {
    if (this.#splitter.isSmall(value)) {
      const flaw = flawIn(value, ancestors.length);
      if (flaw === null) this.#text += JSON.stringify(value);
      return flaw;
    }
    return yield* typeof value === 'string'
      ? this.#writeString(value)
      : this.#writeContainer(value as object, ancestors);
  }

  flush(): void {
    const chunk = Buffer.from(this.#text);
    this.#text = '';
    this.#bytes += chunk.length;
    if (this.#bytes > this.#maxBytes)
      throw cannotBeStored(
        `its JSON has more than ${this.#maxBytes} bytes. Remove some of it, or use a state machine whose snapshot() returns bytes`,
      );
    this.chunks.push(chunk);
  }

  /** A surrogate pair that is split between two pieces becomes two escapes, which are parsed as the same pair. */
  *#writeString(text: string): Work {
    const { pieceSize } = this.#splitter;
    this.#text += '"';
    for (let at = 0; at < text.length; at += pieceSize) {
      this.flush();
      yield;
      this.#text += JSON.stringify(text.slice(at, at + pieceSize)).slice(1, -1);
    }
    this.#text += '"';
    return null;
  }

  *#writeContainer(parent: object, ancestors: readonly object[]): Work {
    if (ancestors.includes(parent)) return { what: CLOSES_CYCLE, steps: [] };
    const own = flawOfContainer(parent, ancestors.length);
    if (own !== null) return own;
    const path = [...ancestors, parent];
    let separator = '';
    this.#text += Array.isArray(parent) ? '[' : '{';
    for (const run of this.#splitter.runsOf(parent)) {
      this.flush();
      yield;
      const key = run.keys?.[run.from];
      const large = run.isLarge ? childOf(parent, run.keys, run.from) : undefined;
      if (large === undefined) {
        const flaw = flawInRun(parent, run, path.length);
        if (flaw !== null) return flaw;
        const text = textOfRun(parent, run);
        if (text === '') continue;
        this.#text += separator + text;
      } else {
        this.#text += key === undefined ? separator : `${separator}${JSON.stringify(key)}:`;
        const flaw = yield* this.write(large, path);
        if (flaw !== null) return within(flaw, key ?? run.from, parent);
      }
      separator = ',';
    }
    this.#text += Array.isArray(parent) ? ']' : '}';
    return null;
  }
}

function flawInRun(parent: object, { keys, from, to }: Run, depth: number): Flaw | null {
  for (let at = from; at < to; at++) {
    const child = childOf(parent, keys, at);
    const flaw = keys !== null && child === undefined ? null : flawIn(child, depth);
    if (flaw !== null) return within(flaw, keys?.[at] ?? at, parent);
  }
  return null;
}

function textOfRun(parent: object, { keys, from, to }: Run): string {
  if (keys === null) return JSON.stringify((parent as readonly unknown[]).slice(from, to)).slice(1, -1);
  const properties: string[] = [];
  for (let at = from; at < to; at++) {
    const child = childOf(parent, keys, at);
    if (child !== undefined) properties.push(`${JSON.stringify(keys[at])}:${JSON.stringify(child)}`);
  }
  return properties.join(',');
}
