import type { DiskRecord, Entry, Ports } from './ports.ts';
import { hasDefect, type NodeSettings } from './settings.ts';

const FLUSH_MS = 1000;
const SEGMENT_ENTRIES = 256;

/** What a node keeps on disk: its term, its vote and its entries. */
export class Log {
  term = 0;
  votedFor: string | null = null;
  readonly entries: Entry[] = [];
  readonly #ports: Ports;
  /** Set if entries wait in memory for the next flush. */
  readonly #unflushed: DiskRecord[] | undefined;

  constructor(settings: NodeSettings, ports: Ports) {
    this.#ports = ports;
    for (const record of ports.load()) this.#take(record);
    const { length } = this.entries;
    if (hasDefect(settings, 'forgets-on-restart')) this.replace(0, []);
    if (hasDefect(settings, 'loses-log-tail')) this.replace(length - (length % SEGMENT_ENTRIES), []);
    if (hasDefect(settings, 'acks-before-sync')) {
      const unflushed: DiskRecord[] = (this.#unflushed = []);
      ports.every(FLUSH_MS, () => unflushed.splice(0).forEach((record) => ports.append(record)));
    }
  }

  get length(): number {
    return this.entries.length;
  }

  /** The term of the last of the first `length` entries. */
  termAt(length: number): number {
    return this.entries[length - 1]?.term ?? 0;
  }

  vote(term: number, votedFor: string | null): void {
    this.#take({ term, votedFor });
    this.#ports.append({ term, votedFor });
  }

  replace(at: number, entries: readonly Entry[]): void {
    this.#take({ at, entries });
    if (this.#unflushed === undefined) this.#ports.append({ at, entries });
    else this.#unflushed.push({ at, entries });
  }

  #take(record: DiskRecord): void {
    if ('at' in record) this.entries.splice(record.at, Infinity, ...record.entries);
    else ({ term: this.term, votedFor: this.votedFor } = record);
  }
}
