import { ArgumentError } from '../errors.ts';
import { HistoryTextError, placeAfter } from './place.ts';
import type { Place } from './place.ts';

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

const START: Place = { line: 1, column: 1 };
/** Enough bytes for a byte order mark, and for the magic number of gzip. */
const HEAD = 4;

/**
 * Decodes the bytes of a user's file, which may be compressed with gzip. A byte order mark names the encoding. Without
 * a mark, the encoding is `label`. Invalid bytes are never replaced, since that could make two values equal.
 *
 * @param remedy tells the user what to do about a file in another encoding.
 * @throws {HistoryTextError} if the bytes are not valid in the encoding, or if the gzip data is damaged.
 * @throws {ArgumentError} if there is no encoding with that label.
 */
export async function* decodeText(
  chunks: Chunks,
  label = 'utf-8',
  remedy = 'name the encoding of the file with --encoding or the option "encoding", such as latin1 or utf-16le. Unpack a compressed file first, unless it is gzip',
): AsyncGenerator<string, void> {
  const pieces = withHead(chunks);
  try {
    // Read before anything else is awaited, or the error of a stream that cannot be opened would find no listener.
    const head = (await pieces.next()).value ?? new Uint8Array();
    if (head[0] === 0x1f && head[1] === 0x8b) return yield* decodeText(gunzip(head, pieces), label, remedy);
    // Node.js departs from the standard for encodings such as Big5, so the library has its own decoder. In a browser, this
    // entry point uses the browser's. It is loaded here so that a program that reads no bytes needs no dependency.
    const { getBOMEncoding, normalizeEncoding, TextDecoder } =
      await import('@exodus/bytes/encoding-browser.js');
    const named = normalizeEncoding(label);
    if (named === null || named === 'replacement')
      throw new ArgumentError(`expected an encoding such as utf-8, utf-16le or latin1, found ${label}`);
    const encoding = getBOMEncoding(head) ?? named;
    const decoder = new TextDecoder(encoding, { fatal: true });
    // A decoder does not say where it failed. This second one stays a chunk behind, to repeat that chunk byte by byte.
    const follower = new TextDecoder(encoding, { fatal: true });
    let place = START;
    const refuse = (found: string, cause?: unknown): HistoryTextError => {
      const code = encoding === 'utf-8' ? 'INVALID_UTF8' : 'INVALID_ENCODING';
      const expected = `text in ${encoding.toUpperCase()}`;
      return new HistoryTextError(code, place, expected, `${found}; ${remedy}`, { cause });
    };
    for (let bytes: Uint8Array | undefined = head; ; bytes = (await pieces.next()).value) {
      let text: string;
      try {
        text = decoder.decode(bytes, { stream: bytes !== undefined });
      } catch (cause) {
        if (bytes === undefined) throw refuse('the end of the file in the middle of a character', cause);
        const { before, byte } = findInvalid(bytes, (next) => follower.decode(next, { stream: true }));
        place = placeAfter(place, before, before.length);
        throw refuse(`the byte 0x${byte.toString(16).padStart(2, '0')}`, cause);
      }
      if (bytes === head && text.includes('\0'))
        throw refuse('zero bytes, as in UTF-32, or in UTF-16 without a byte order mark');
      yield text;
      if (bytes === undefined) return;
      follower.decode(bytes, { stream: true });
      place = placeAfter(place, text, text.length);
    }
  } finally {
    await pieces.return(undefined);
  }
}

/** Finds the first byte of the character that `decode` refuses, and the text before it. */
function findInvalid(
  bytes: Uint8Array,
  decode: (bytes: Uint8Array) => string,
): { readonly before: string; readonly byte: number } {
  let before = '';
  let start = 0;
  try {
    for (let at = 0; at < bytes.length; at++) {
      const text = decode(bytes.subarray(at, at + 1));
      before += text;
      if (text !== '') start = at + 1;
    }
  } catch {
    // This is the error that the caller reports.
  }
  return { before, byte: bytes[start] ?? 0 };
}

/** Yields the same bytes, with the first {@link HEAD} of them as a chunk of their own. */
async function* withHead(chunks: Chunks): AsyncGenerator<Uint8Array, undefined> {
  const head: number[] = [];
  for await (const chunk of chunks) {
    const missing = HEAD - head.length;
    head.push(...chunk.subarray(0, missing));
    if (head.length < HEAD) continue;
    if (missing > 0) yield Uint8Array.from(head);
    yield chunk.subarray(missing);
  }
  if (head.length < HEAD) yield Uint8Array.from(head);
}

/** The web's decompressor refuses a file of several members, such as `cat a.gz b.gz` makes, so zlib is used if it exists. */
function decompressor(): Pick<DecompressionStream, 'readable' | 'writable'> {
  const node = (globalThis as { process?: Partial<NodeJS.Process> }).process;
  if (node?.getBuiltinModule === undefined) return new DecompressionStream('gzip');
  const { Duplex } = node.getBuiltinModule('node:stream');
  return Duplex.toWeb(node.getBuiltinModule('node:zlib').createGunzip());
}

async function* gunzip(head: Uint8Array, rest: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const { readable, writable } = decompressor();
  const writer = writable.getWriter();
  let unread: { readonly cause: unknown } | undefined;
  async function* source(): AsyncGenerator<Uint8Array> {
    yield head;
    try {
      yield* rest;
    } catch (cause) {
      unread = { cause };
      throw cause;
    }
  }
  // Each write is awaited, because `pipeThrough` would read thousands of chunks ahead in Node.js.
  const feed = async (): Promise<void> => {
    for await (const chunk of source()) await writer.write(chunk as Uint8Array<ArrayBuffer>);
    await writer.close();
  };
  // The reading side reports what goes wrong.
  feed().catch((cause: unknown) => writer.abort(cause).catch(() => undefined));
  try {
    for await (const chunk of readable) yield chunk;
  } catch (cause) {
    if (unread !== undefined) throw unread.cause;
    // Node.js wraps zlib's error in one without a message.
    const error = (cause as Error).cause ?? cause;
    const found = `data that cannot be decompressed: ${error instanceof Error ? error.message : String(cause)}`;
    throw new HistoryTextError('INVALID_ENCODING', START, 'a complete gzip file', found, { cause });
  }
}
