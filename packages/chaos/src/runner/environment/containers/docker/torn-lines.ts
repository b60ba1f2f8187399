// If a container ends in the middle of a line, `docker logs` joins that line with the first line of the next start. The
// copy with timestamps shows where, since the engine puts a timestamp before each piece that it has stored.
import { closeSync, createReadStream, fstatSync, openSync, readSync, writeSync } from 'node:fs';

const TIMESTAMPS = /\d{4}-\d\d-\d\dT[\d:]{8}(?:\.\d+)?(?:Z|[+-]\d\d:\d\d) /g;
/** Docker also stores a long line in pieces, which have about 16 KiB. A shorter piece was ended by an exit. */
const FULL_PIECE_BYTES = 16_000;
const BLOCK_BYTES = 1_048_576;

/** The offsets, in the log and in its copy with timestamps, at which a newline is missing. */
export interface Tears {
  readonly log: number[];
  readonly timed: number[];
}

/** `timed` is a copy of what `log` holds from the offset `start` on. */
export async function findTears(log: string, start: number, timed: string): Promise<Tears> {
  const tears: Tears = { log: [], timed: [] };
  const copies = readLines(timed, 0);
  try {
    for await (const plain of readLines(log, start)) {
      const { value: copy } = await copies.next();
      if (copy === undefined) break;
      let [skipped, pieceStart] = [0, 0];
      for (const { 0: stamp, index } of copy.text.matchAll(TIMESTAMPS)) {
        const position = index - skipped;
        // The program may print timestamps too.
        if (index > 0 && plain.text.startsWith(stamp, position)) continue;
        if (
          position > pieceStart &&
          position - pieceStart < FULL_PIECE_BYTES &&
          position < plain.text.length
        ) {
          tears.log.push(plain.offset + position);
          tears.timed.push(copy.offset + index);
        }
        [skipped, pieceStart] = [skipped + stamp.length, position];
      }
    }
  } finally {
    await copies.return(undefined);
  }
  return tears;
}

/** `offsets` must be ascending. */
export function insertNewlines(path: string, offsets: readonly number[]): void {
  const file = openSync(path, 'r+');
  try {
    const block = Buffer.alloc(BLOCK_BYTES);
    let end = fstatSync(file).size;
    // Work from the end, so that no byte is overwritten before it has been moved.
    for (const [earlier, offset] of [...offsets.entries()].toReversed()) {
      while (end > offset) {
        const length = Math.min(BLOCK_BYTES, end - offset);
        end -= length;
        readSync(file, block, 0, length, end);
        writeSync(file, block, 0, length, end + earlier + 1);
      }
      writeSync(file, '\n', offset + earlier);
    }
  } finally {
    closeSync(file);
  }
}

/** Yields at most about a block of each line, with one character for each byte. */
async function* readLines(
  path: string,
  start: number,
): AsyncGenerator<{ text: string; offset: number }, undefined> {
  let [text, offset, position] = ['', start, start];
  for await (const chunk of createReadStream(path, { start, encoding: 'latin1' }) as AsyncIterable<string>) {
    for (const [at, part] of chunk.split('\n').entries()) {
      if (at > 0) {
        yield { text, offset };
        [text, offset] = ['', ++position];
      }
      if (text.length < BLOCK_BYTES) text += part;
      position += part.length;
    }
  }
  if (text !== '') yield { text, offset };
}
