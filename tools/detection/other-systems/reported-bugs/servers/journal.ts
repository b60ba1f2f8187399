import {
  closeSync,
  fsyncSync,
  ftruncateSync,
  openSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';

interface Mistakes {
  readonly skipAppendSync?: boolean;
  readonly skipReplaceSync?: boolean;
  readonly skipDirectorySync?: boolean;
  readonly keepTornRecord?: boolean;
  readonly rejectTornRecord?: boolean;
}

const encode = (items: readonly unknown[]): string =>
  items.map((item) => `${JSON.stringify(item)}\n`).join('');

/** A file of JSON lines. Each change is durable when its call returns. */
export class Journal<Item> {
  readonly recovered: Item[] = [];
  private readonly path: string;
  private readonly mistakes: Mistakes;
  private file: number;

  constructor(directory: string, name: string, mistakes: Mistakes = {}) {
    this.path = join(directory, name);
    this.mistakes = mistakes;
    this.file = openSync(this.path, 'a');
    const bytes = readFileSync(this.path);
    let valid = 0;
    for (let end = bytes.indexOf('\n'); end >= 0; end = bytes.indexOf('\n', valid)) {
      try {
        this.recovered.push(JSON.parse(bytes.toString('utf8', valid, end)) as Item);
      } catch {
        break;
      }
      valid = end + 1;
    }
    if (valid < bytes.length) {
      if (mistakes.rejectTornRecord) throw new Error(`${name} ends within a record`);
      if (!mistakes.keepTornRecord) ftruncateSync(this.file, valid);
    }
    // What a killed process wrote may still be only in the page cache.
    fsyncSync(this.file);
    this.syncDirectory();
  }

  append(items: readonly Item[]): void {
    if (items.length === 0) return;
    writeFileSync(this.file, encode(items));
    if (!this.mistakes.skipAppendSync) fsyncSync(this.file);
  }

  replace(items: readonly Item[]): void {
    const temporary = openSync(`${this.path}.new`, 'w');
    writeFileSync(temporary, encode(items));
    if (!this.mistakes.skipReplaceSync) fsyncSync(temporary);
    closeSync(temporary);
    closeSync(this.file);
    renameSync(`${this.path}.new`, this.path);
    this.syncDirectory();
    this.file = openSync(this.path, 'a');
  }

  private syncDirectory(): void {
    if (this.mistakes.skipDirectorySync) return;
    const directory = openSync(dirname(this.path), 'r');
    fsyncSync(directory);
    closeSync(directory);
  }
}
