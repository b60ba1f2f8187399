import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import type { Settings } from './types.ts';

const CHECKSUM_LENGTH = 8;
const COMPACT_AFTER = 5000;

function checksum(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, CHECKSUM_LENGTH);
}

function encode(item: unknown): string {
  const text = JSON.stringify(item);
  return `${checksum(text)}${text}\n`;
}

/** A write-ahead log with one checksummed record on each line. */
export class Journal<Item> {
  readonly #settings: Settings;
  readonly #path: string;
  #fd: number;
  #buffer = '';
  #appended = 0;
  #nextFlush: Promise<void> | undefined;

  constructor(settings: Settings) {
    this.#settings = settings;
    this.#path = join(settings.dataDir, 'journal');
    fs.mkdirSync(settings.dataDir, { recursive: true });
    this.#fd = fs.openSync(this.#path, 'a');
    this.#syncDirectory();
    if (settings.bug === 'queue-periodic-fsync') setInterval(() => fs.fsyncSync(this.#fd), 5000);
  }

  replay(apply: (item: Item) => void): void {
    const bytes = fs.readFileSync(this.#path);
    let start = 0;
    for (let end = bytes.indexOf('\n'); end >= 0; end = bytes.indexOf('\n', start)) {
      const line = bytes.toString('utf8', start, end);
      const text = line.slice(CHECKSUM_LENGTH);
      if (!line.startsWith(checksum(text))) break;
      apply(JSON.parse(text) as Item);
      this.#appended++;
      start = end + 1;
    }
    if (start < bytes.length && this.#settings.bug !== 'queue-appends-after-torn-tail') {
      fs.ftruncateSync(this.#fd, start);
    }
    // A killed process may have left unsynced records, on which this process will now rely.
    fs.fsyncSync(this.#fd);
  }

  append(item: Item): void {
    this.#buffer += encode(item);
    this.#appended++;
  }

  flush(): void {
    if (this.#buffer === '') return;
    fs.writeFileSync(this.#fd, this.#buffer);
    this.#buffer = '';
    if (this.#settings.bug !== 'queue-periodic-fsync') fs.fsyncSync(this.#fd);
  }

  /** Resolves once all earlier records are on disk. Concurrent callers share one fsync. */
  durable(): Promise<void> {
    this.#nextFlush ??= new Promise((resolve) => {
      setImmediate(() => {
        this.#nextFlush = undefined;
        this.flush();
        resolve();
      });
    });
    return this.#nextFlush;
  }

  /** The items must describe the whole current state, since they also replace the buffered records. */
  rewrite(items: readonly Item[]): void {
    const temporary = `${this.#path}.tmp`;
    const fd = fs.openSync(temporary, 'w');
    fs.writeFileSync(fd, items.map(encode).join(''));
    fs.fsyncSync(fd);
    fs.closeSync(fd);
    fs.closeSync(this.#fd);
    fs.renameSync(temporary, this.#path);
    this.#syncDirectory();
    this.#fd = fs.openSync(this.#path, 'a');
    this.#buffer = '';
    this.#appended = 0;
  }

  compactIfLong(items: () => readonly Item[]): void {
    if (this.#appended >= COMPACT_AFTER) this.rewrite(items());
  }

  #syncDirectory(): void {
    const fd = fs.openSync(this.#settings.dataDir, 'r');
    fs.fsyncSync(fd);
    fs.closeSync(fd);
  }
}
