import * as fs from 'node:fs';
import { dirname } from 'node:path';

const encode = (records: readonly unknown[]): string =>
  records.map((record) => `${JSON.stringify(record)}\n`).join('');

function syncPath(path: string): void {
  const fd = fs.openSync(path, 'r');
  fs.fsyncSync(fd);
  fs.closeSync(fd);
}

/** A file with one record of JSON in each line. */
export class Journal<Item> {
  private readonly path: string;
  private fd: number;

  constructor(path: string) {
    this.path = path;
    this.fd = fs.openSync(path, 'a');
    syncPath(dirname(path));
  }

  get bytes(): number {
    return fs.fstatSync(this.fd).size;
  }

  /** Returns the records from a byte position on, and removes what a crash left of an incomplete write. */
  recover(position = 0): Item[] {
    const content = fs.readFileSync(this.path);
    const records: Item[] = [];
    for (let end; (end = content.indexOf('\n', position)) >= 0; position = end + 1) {
      try {
        records.push(JSON.parse(content.toString('utf8', position, end)) as Item);
      } catch {
        break;
      }
    }
    this.truncate(position);
    return records;
  }

  /** Adds records, which are durable only after `sync`. */
  write(records: readonly Item[]): void {
    fs.writeFileSync(this.fd, encode(records));
  }

  sync(): void {
    fs.fsyncSync(this.fd);
  }

  /** Adds records durably. */
  append(records: readonly Item[]): void {
    if (records.length === 0) return;
    this.write(records);
    this.sync();
  }

  truncate(bytes: number): void {
    if (bytes < this.bytes) fs.ftruncateSync(this.fd, bytes);
    this.sync();
  }

  /** Replaces all records atomically and durably. */
  replace(records: readonly Item[]): void {
    const temporary = `${this.path}.new`;
    fs.writeFileSync(temporary, encode(records));
    syncPath(temporary);
    fs.closeSync(this.fd);
    fs.renameSync(temporary, this.path);
    syncPath(dirname(this.path));
    this.fd = fs.openSync(this.path, 'a');
  }
}
