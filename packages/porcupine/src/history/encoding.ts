import { ArgumentError } from '../errors.ts';
import { gunzip } from './gunzip.ts';
import { HistoryTextError, placeAfter } from './place.ts';
import type { Place } from './place.ts';
import { Utf8Decoder } from './utf8.ts';

type AnyDecoder = InstanceType<typeof TextDecoder>;

const START: Place = { line: 1, column: 1 };
/** The number of leading bytes that are examined to detect compression and encoding. */
const HEAD = 6;

/** Turns bytes into text, a piece at a time. */
export interface Decoder {
  /** @throws {HistoryTextError} if the bytes are not valid in the encoding. */
  decode(chunk: Uint8Array): string;
  end(): string;
}

/**
 * Decodes bytes into text. It decompresses gzip, and detects UTF-16 from the first bytes.
 *
 * @param label an encoding that `TextDecoder` knows. Default: the detected encoding, or else UTF-8.
 */
export async function* decodeText(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  label: string | undefined,
): AsyncGenerator<string> {
  const { head, rest } = await takeHead(chunks);
  if (head[0] === 0x1f && head[1] === 0x8b) {
    yield* decodeText(gunzip(rest), label);
    return;
  }
  const archive = ARCHIVES.find(([, ...bytes]) => startsWith(head, bytes))?.[0];
  if (archive !== undefined) {
    throw new HistoryTextError(
      'UNKNOWN_FORMAT',
      START,
      'plain text, or text compressed with gzip',
      `a file compressed with ${archive}`,
    );
  }
  const decoder = decoderOf(label ?? guessEncoding(head));
  for await (const chunk of rest) yield decoder.decode(chunk);
  yield decoder.end();
}

const ARCHIVES: readonly (readonly [name: string, ...bytes: number[]])[] = [
  ['zip', 0x50, 0x4b, 0x03, 0x04],
  ['zstd', 0x28, 0xb5, 0x2f, 0xfd],
  ['xz', 0xfd, 0x37, 0x7a, 0x58, 0x5a],
  ['bzip2', 0x42, 0x5a, 0x68],
];

function startsWith(head: Uint8Array, bytes: readonly number[]): boolean {
  return bytes.every((byte, i) => head[i] === byte);
}

/**
 * Detects the encoding from a byte order mark, or from the zero bytes in the first two characters. The latter works
 * because every format begins with ASCII.
 */
function guessEncoding(head: Uint8Array): string {
  const [a = 1, b = 1, c = 1, d = 1] = head;
  if ((a === 0xff && b === 0xfe && c === 0 && d === 0) || (a === 0 && b === 0)) {
    throw new HistoryTextError(
      'UNKNOWN_FORMAT',
      START,
      'text in UTF-8 or UTF-16',
      'bytes that look like UTF-32',
    );
  }
  if ((a === 0xff && b === 0xfe) || (a !== 0 && b === 0 && d === 0)) return 'utf-16le';
  if ((a === 0xfe && b === 0xff) || (a === 0 && c === 0)) return 'utf-16be';
  return 'utf-8';
}

function decoderOf(label: string): Decoder {
  let decoder: AnyDecoder;
  try {
    decoder = new TextDecoder(label, { fatal: true, ignoreBOM: true });
  } catch {
    throw new ArgumentError(`expected an encoding such as utf-8, utf-16le or latin1, found ${label}`);
  }
  return decoder.encoding === 'utf-8' ? new Utf8Decoder() : new OtherDecoder(decoder);
}

/** Decodes any encoding other than UTF-8. Its errors give only the approximate position of the invalid bytes. */
class OtherDecoder implements Decoder {
  readonly #decoder: AnyDecoder;
  #place = START;

  constructor(decoder: AnyDecoder) {
    this.#decoder = decoder;
  }

  decode(chunk: Uint8Array): string {
    return this.#decode(chunk, true);
  }

  end(): string {
    return this.#decode(new Uint8Array(), false);
  }

  #decode(bytes: Uint8Array, stream: boolean): string {
    try {
      const text = this.#decoder.decode(bytes, { stream });
      this.#place = placeAfter(this.#place, text, text.length);
      return text;
    } catch (cause) {
      const expected = `text in ${this.#decoder.encoding.toUpperCase()} from here on`;
      throw new HistoryTextError(
        'INVALID_ENCODING',
        this.#place,
        expected,
        'bytes that are not valid in that encoding',
        { cause },
      );
    }
  }
}

async function takeHead(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>) {
  const iterator = iterate(chunks);
  const held: Uint8Array[] = [];
  const head: number[] = [];
  while (head.length < HEAD) {
    const next = await iterator.next();
    if (next.done === true) break;
    held.push(next.value);
    head.push(...next.value.subarray(0, HEAD - head.length));
  }
  async function* rest(): AsyncGenerator<Uint8Array> {
    yield* held;
    yield* iterator;
  }
  return { head: Uint8Array.from(head), rest: rest() };
}

async function* iterate(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  yield* chunks;
}
