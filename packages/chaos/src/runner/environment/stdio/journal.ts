// The file `messages.tsv` of a run. Each line has the microsecond at which a message was sent, that at which it arrived or the
// word `lost`, its sender, its receiver, and the beginning of its text.
import { appendFileSync, createReadStream, existsSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { messageOf } from '../../../errors.ts';
import { warn } from '../../../util/unknown-names.ts';
import type { Message } from './message.ts';

export const JOURNAL_FILE = 'messages.tsv';
const MAX_CHARACTERS = 256 * 1_048_576;
const TEXT_CHARACTERS = 240;
const BUFFER_CHARACTERS = 65_536;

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
  readonly #path: string;
  #buffer = '';
  #left = MAX_CHARACTERS;

  constructor(directory: string) {
    this.#path = join(directory, JOURNAL_FILE);
  }

  get isFull(): boolean {
    return this.#left <= 0;
  }

  add({ from, dest, line }: Message, sent: number, arrived: number | null): void {
    if (this.isFull) return;
    const text = line.length > TEXT_CHARACTERS ? `${line.slice(0, TEXT_CHARACTERS)}...` : line;
    const end = arrived === null ? 'lost' : Math.ceil(arrived / 1000);
    this.#buffer += `${Math.ceil(sent / 1000)}\t${end}\t${from}\t${dest}\t${text}\n`;
    if (this.#buffer.length > BUFFER_CHARACTERS) this.flush();
  }

  flush(): void {
    this.#left -= this.#buffer.length;
    try {
      appendFileSync(this.#path, this.#buffer);
    } catch (error) {
      this.#left = 0;
      warn(`the journal of messages ends here: ${messageOf(error)}`);
    }
    this.#buffer = '';
  }
}

/** Gives nothing for a run without a journal. */
export async function* readJournal(directory: string): AsyncGenerator<JournalEntry> {
  const path = join(directory, JOURNAL_FILE);
  if (!existsSync(path)) return;
  for await (const line of createInterface({ input: createReadStream(path), crlfDelay: Infinity })) {
    const [sent, arrived, from = '', to = '', ...text] = line.split('\t');
    yield {
      sent: 1000 * Number(sent),
      arrived: arrived === 'lost' ? null : 1000 * Number(arrived),
      from,
      to,
      text: text.join(' '),
    };
  }
}
