import { decodeText } from './encoding.ts';
import { HistoryReader } from './history.ts';
import type { History, HistoryCodec, ReadOptions } from './history.ts';

/**
 * Reads a history from a stream of bytes, such as a file, a response or standard input. The bytes may be UTF-8 or
 * UTF-16, and may be compressed with gzip. At most one event of the text is held in memory.
 *
 * @throws {HistoryTextError} naming the line, the column and what was expected there.
 */
export async function readHistoryStream<I, O>(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  codec: HistoryCodec<I, O>,
  options: ReadOptions = {},
): Promise<History<I, O>> {
  const reader = new HistoryReader(codec, options);
  for await (const text of decodeText(chunks, options.encoding)) reader.write(text);
  return reader.end();
}
