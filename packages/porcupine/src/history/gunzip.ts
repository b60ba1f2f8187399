import { HistoryTextError } from './place.ts';

/**
 * Decompresses gzip, both in Node.js and in browsers.
 *
 * @throws {HistoryTextError} if the file is damaged or truncated.
 */
export async function* gunzip(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const { readable, writable } = createDecompressor();
  const source = new Source(chunks);
  // Never rejects: the reading side reports what goes wrong.
  const fed = feed(source, writable.getWriter());
  try {
    for await (const chunk of readable) yield chunk as Uint8Array;
  } catch (cause) {
    await fed;
    if (source.failure !== undefined) throw source.failure.cause;
    const found = `data that cannot be decompressed: ${cause instanceof Error ? cause.message : String(cause)}`;
    throw new HistoryTextError('INVALID_ENCODING', { line: 1, column: 1 }, 'a complete gzip file', found, {
      cause,
    });
  }
}

/**
 * Prefers Node's zlib, which reads every member of a gzip file. The standard `DecompressionStream` refuses a file with
 * several members, such as the output of `cat a.gz b.gz`.
 */
function createDecompressor(): Pick<DecompressionStream, 'readable' | 'writable'> {
  const node = (globalThis as { readonly process?: Partial<NodeJS.Process> }).process;
  if (node?.getBuiltinModule === undefined) return new DecompressionStream('gzip');
  return node.getBuiltinModule('node:stream').Duplex.toWeb(node.getBuiltinModule('node:zlib').createGunzip());
}

/** Records whether an error came from reading the chunks, as opposed to decompressing them. */
class Source {
  failure: { readonly cause: unknown } | undefined;
  readonly #chunks: AsyncIterable<Uint8Array>;

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      yield* this.#chunks;
    } catch (cause) {
      this.failure = { cause };
      throw cause;
    }
  }
}

async function feed(
  source: AsyncIterable<Uint8Array>,
  writer: {
    write(chunk: Uint8Array): Promise<void>;
    close(): Promise<void>;
    abort(reason: unknown): Promise<void>;
  },
): Promise<void> {
  try {
    for await (const chunk of source) await writer.write(chunk);
    await writer.close();
  } catch (cause) {
    await writer.abort(cause).catch(() => undefined);
  }
}
