import { commandBytes } from '../raft/bytes.ts';
import { invariant } from '../raft/invariant.ts';
import { logIndex, type Entry, type LogIndex } from '../raft/types.ts';

/** The maximum number of entries, and of their bytes, that are applied in one turn before other work may run. */
const MAX_ENTRIES = 1_024;
const MAX_BYTES = 512 * 1024;
/** Beyond this many bytes, the queue drops the entries that it can read from the log again. */
const MAX_MEMORY_BYTES = 16 * 1_048_576;

/** Committed entries that are only in the log store. */
export interface StoredRange {
  readonly from: LogIndex;
  readonly through: LogIndex;
  /** The total size of the commands. It is 0 for entries from before the node started, whose size is unknown. */
  readonly bytes: number;
}

type Part = readonly Entry[] | StoredRange;

/** The entries that are committed and not applied, in order. Its memory is bounded, however far the state machine lags. */
export class ApplyQueue {
  #parts: Part[] = [];
  #memoryBytes = 0;
  #storedBytes = 0;

  /** The bytes of all commands. */
  get bytes(): number {
    return this.#memoryBytes + this.#storedBytes;
  }

  get isEmpty(): boolean {
    return this.#parts.length === 0;
  }

  get isTooLarge(): boolean {
    return this.#memoryBytes > MAX_MEMORY_BYTES;
  }

  /** The entries that must be read before {@link take} returns any. */
  get unread(): StoredRange | null {
    const first = this.#parts[0];
    return first !== undefined && isStored(first) ? first : null;
  }

  add(entries: readonly Entry[]): void {
    for (const turn of turnsOf(entries)) this.#parts.push(turn);
    this.#memoryBytes += commandBytes(entries);
  }

  addStored(range: StoredRange): void {
    const last = this.#parts.at(-1);
    if (last === undefined || !isStored(last)) this.#parts.push(range);
    else this.#parts.splice(-1, 1, { ...last, through: range.through, bytes: last.bytes + range.bytes });
    this.#storedBytes += range.bytes;
  }

  /** Removes the entries of one turn, if the next ones are in memory. */
  take(): readonly Entry[] | null {
    const first = this.#parts[0];
    if (first === undefined || isStored(first)) return null;
    this.#parts.shift();
    this.#memoryBytes -= commandBytes(first);
    return first;
  }

  putBack(entries: readonly Entry[]): void {
    this.#parts = [...turnsOf(entries), ...this.#parts];
    this.#memoryBytes += commandBytes(entries);
  }

  /** Accepts the first entries of {@link unread}, after they have been read from the log. */
  fill(entries: readonly Entry[]): void {
    const range = this.unread;
    invariant(range !== null && entries[0]?.index === range.from, `entry ${range?.from} cannot be read`);
    const from = logIndex(range.from + entries.length);
    const bytes = from > range.through ? 0 : Math.max(0, range.bytes - commandBytes(entries));
    this.#storedBytes += bytes - range.bytes;
    if (from > range.through) this.#parts.shift();
    else this.#parts[0] = { ...range, from, bytes };
    this.putBack(entries);
  }

  /**
   * Drops entries up to `durable` from memory. The entries at the front of the queue are kept, so that entries which
   * were just read from the log are not dropped again.
   */
  spill(durable: LogIndex): void {
    let frontBytes = 0;
    for (const part of this.#parts.splice(0)) {
      if (isStored(part)) {
        frontBytes = Infinity;
        this.#storedBytes -= part.bytes;
        this.addStored(part);
        continue;
      }
      const [bytes, through] = [commandBytes(part), (part.at(-1) as Entry).index];
      if (frontBytes < MAX_MEMORY_BYTES / 2 || through > durable) this.#parts.push(part);
      else {
        this.#memoryBytes -= bytes;
        this.addStored({ from: (part[0] as Entry).index, through, bytes });
      }
      frontBytes += bytes;
    }
  }
}

function isStored(part: Part): part is StoredRange {
  return !Array.isArray(part);
}

/** Splits `entries` into lists that each fit into one turn. Each list has at least one entry. */
function turnsOf(entries: readonly Entry[]): (readonly Entry[])[] {
  const turns = [];
  for (let start = 0, end = 0; start < entries.length; start = end) {
    const limit = Math.min(entries.length, start + MAX_ENTRIES);
    for (let bytes = 0; end < limit && bytes < MAX_BYTES;) bytes += (entries[end++] as Entry).data.length;
    turns.push(end - start === entries.length ? entries : entries.slice(start, end));
  }
  return turns;
}
