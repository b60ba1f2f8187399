// The file `messages.tsv` of a run. Each line holds five fields: the time in microseconds at which a message was sent,
// the time at which it arrived or the word `lost`, its sender, its receiver, and the beginning of its text.
//
// Which messages are relevant to a violation is known only after the run. `long-messages.tsv.gz` therefore repeats
// every truncated line with its full text, in the same order.
import { appendFileSync, createReadStream, existsSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream';
import { constants, createGunzip, gzipSync } from 'node:zlib';

import { messageOf } from '../../../errors.ts';
import { warn } from '../../../util/unknown-names.ts';
import type { Message } from './message.ts';

export const JOURNAL_FILE = 'messages.tsv';
export const LONG_MESSAGES_FILE = 'long-messages.tsv.gz';
const MEBIBYTE = 1_048_576;
/**
 * The limits of each file in characters: `text` for one message, and `file` for all. The limits of `long` apply before
 * compression.
 */
const LIMITS = { all: { text: 240, file: 256 * MEBIBYTE }, long: { text: 65_536, file: 1024 * MEBIBYTE } };
const BUFFER_CHARACTERS = 65_536;
const CUT = '...';

/** Times are nanoseconds since the start of the run. */
export interface JournalEntry {
  readonly sent: number;
  /** Null if the message was lost. */
  readonly arrived: number | null;
  readonly from: string;
  readonly to: string;
  readonly text: string;
}

export class Journal {
  readonly #all: BoundedFile;
  readonly #long: BoundedFile;

  constructor(directory: string) {
    this.#all = new BoundedFile(join(directory, JOURNAL_FILE), LIMITS.all.file, (text) => text);
    // Concatenated gzip members are a valid gzip file.
    this.#long = new BoundedFile(join(directory, LONG_MESSAGES_FILE), LIMITS.long.file, (text) =>
      gzipSync(text, { level: constants.Z_BEST_SPEED }),
    );
  }

  /** A sentence that says what is missing from the journal, or undefined if it is complete. */
  get gap(): string | undefined {
    if (this.#all.isFull) return `${JOURNAL_FILE} is full, so later messages are missing from it.`;
    return this.#long.isFull
      ? `${LONG_MESSAGES_FILE} is full, so later messages are truncated to ${LIMITS.all.text} characters.`
      : undefined;
  }

  add({ from, dest, line }: Message, sent: number, arrived: number | null): void {
    if (this.#all.isFull) return;
    const end = arrived === null ? 'lost' : Math.ceil(arrived / 1000);
    const head = `${Math.ceil(sent / 1000)}\t${end}\t${from}\t${dest}\t`;
    this.#all.append(`${head}${cut(line, LIMITS.all.text)}\n`);
    if (line.length > LIMITS.all.text && !this.#long.isFull)
      this.#long.append(`${head}${cut(line, LIMITS.long.text)}\n`);
  }

  flush(): void {
    this.#all.flush();
    this.#long.flush();
  }
}

/** Truncates a line. Also replaces the characters that JSON allows but that a line reader would treat as a line end. */
function cut(line: string, most: number): string {
  return (line.length > most ? `${line.slice(0, most)}${CUT}` : line).replace(/[\r\u2028\u2029]/g, ' ');
}

/** A buffered file that ignores further writes once it has reached its limit, or after an error. */
class BoundedFile {
  readonly #path: string;
  readonly #encode: (text: string) => string | Uint8Array;
  #buffer = '';
  #left: number;

  constructor(path: string, characters: number, encode: (text: string) => string | Uint8Array) {
    this.#path = path;
    this.#left = characters;
    this.#encode = encode;
  }

  get isFull(): boolean {
    return this.#left <= 0;
  }

  append(text: string): void {
    this.#buffer += text;
    if (this.#buffer.length > BUFFER_CHARACTERS) this.flush();
  }

  flush(): void {
    this.#left -= this.#buffer.length;
    try {
      appendFileSync(this.#path, this.#encode(this.#buffer));
    } catch (error) {
      this.#left = 0;
      warn(`the journal of messages ends here: ${messageOf(error)}`);
    }
    this.#buffer = '';
  }
}

/** Yields the messages, in full if the run has kept their whole text. Yields nothing for a run without a journal. */
export async function* readJournal(directory: string): AsyncGenerator<JournalEntry> {
  const path = join(directory, JOURNAL_FILE);
  if (!existsSync(path)) return;
  const long = readLongLines(join(directory, LONG_MESSAGES_FILE));
  try {
    for await (const line of createInterface({ input: createReadStream(path), crlfDelay: Infinity })) {
      // A complete message ends with a brace, so a line that ends with `CUT` was truncated.
      const whole = line.endsWith(CUT) ? ((await long.next()).value ?? line) : line;
      const [sent, arrived, from = '', to = '', ...text] = whole.split('\t');
      yield {
        sent: 1000 * Number(sent),
        arrived: arrived === 'lost' ? null : 1000 * Number(arrived),
        from,
        to,
        text: text.join(' '),
      };
    }
  } finally {
    await long.return(undefined);
  }
}

async function* readLongLines(path: string): AsyncGenerator<string, undefined> {
  if (!existsSync(path)) return;
  const input = pipeline(createReadStream(path), createGunzip(), () => undefined).setEncoding('utf8');
  let rest = '';
  try {
    for await (const chunk of input as AsyncIterable<string>) {
      const lines = chunk.split('\n');
      lines[0] = rest + (lines[0] ?? '');
      rest = lines.pop() ?? '';
      yield* lines;
    }
  } catch (error) {
    warn(
      `later messages remain truncated, because ${LONG_MESSAGES_FILE} cannot be read: ${messageOf(error)}`,
    );
  }
}
