import { Journal } from './journal.ts';
import type { Config, Operation } from './protocol.ts';

export interface Entry {
  readonly index: number;
  readonly term: number;
  readonly operation?: Operation;
}

export interface Snapshot {
  readonly index: number;
  readonly term: number;
  readonly data: readonly [string, string][];
}

/** The latest snapshot, and the entries after it. */
export class RaftLog {
  snapshot: Snapshot;
  private entries: Entry[] = [];
  private readonly snapshotFile: Journal<Snapshot>;
  private readonly file: Journal<Entry>;
  private readonly starts: Journal<number> | undefined;
  private readonly bug: string | undefined;

  constructor({ dataDir, bug }: Config) {
    this.bug = bug;
    this.snapshotFile = new Journal(dataDir, 'snapshot', { skipReplaceSync: bug === 'snapshot-not-synced' });
    this.snapshot = this.snapshotFile.recovered[0] ?? { index: 0, term: 0, data: [] };
    this.file = new Journal(dataDir, 'log', {
      skipAppendSync: bug === 'log-not-synced',
      skipDirectorySync: bug === 'directory-not-synced',
    });
    for (const entry of this.file.recovered) this.put(entry);
    if (bug === 'log-behind-snapshot-fatal' && this.lastIndex < this.snapshot.index)
      throw new Error('the log ends before the snapshot');
    this.starts = bug === 'log-start-ahead-of-snapshot' ? new Journal(dataDir, 'starts') : undefined;
    if ((this.starts?.recovered.at(-1) ?? 0) > this.snapshot.index)
      throw new Error('the snapshot ends before the start of the log');
    // A crash may have come between the two steps of `compact`.
    this.dropCovered();
  }

  get lastIndex(): number {
    return this.entries.at(-1)?.index ?? this.snapshot.index;
  }

  get lastTerm(): number {
    return this.entries.at(-1)?.term ?? this.snapshot.term;
  }

  at(index: number): Entry | undefined {
    return this.entries[index - this.snapshot.index - 1];
  }

  termAt(index: number): number | undefined {
    return index === this.snapshot.index ? this.snapshot.term : this.at(index)?.term;
  }

  after(index: number): Entry[] {
    return this.entries.slice(index - this.snapshot.index);
  }

  /** An entry replaces all from its index on, so that truncation needs no write of its own. */
  append(entries: readonly Entry[]): void {
    if (this.bug === 'overwrite-fatal' && entries.some(({ index }) => index <= this.lastIndex))
      throw new Error('an entry with this index exists');
    this.file.append(entries);
    for (const entry of entries) this.put(entry);
  }

  compact(snapshot: Snapshot): void {
    this.snapshotFile.replace([snapshot]);
    this.snapshot = snapshot;
    this.dropCovered();
  }

  /** Takes over a snapshot from the leader. */
  install(snapshot: Snapshot): void {
    this.starts?.append([snapshot.index]);
    this.compact(snapshot);
  }

  /** Removes all entries after the snapshot. */
  clear(): void {
    this.entries = [];
    this.file.replace([]);
  }

  private put(entry: Entry): void {
    const position = entry.index - (this.entries[0]?.index ?? 0);
    if (this.bug === 'conflicting-tail-kept' && this.entries[position]) {
      this.entries[position] = entry;
      return;
    }
    while ((this.entries.at(-1)?.index ?? -1) >= entry.index) this.entries.pop();
    this.entries.push(entry);
  }

  private dropCovered(): void {
    const { index, term } = this.snapshot;
    if ((this.entries[0]?.index ?? Infinity) > index) return;
    const position = this.entries.findIndex((entry) => entry.index === index && entry.term === term);
    this.entries = position < 0 ? [] : this.entries.slice(position + 1);
    this.file.replace(this.entries);
  }
}
