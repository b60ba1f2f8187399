/**
 * The starts of a node, the newest last. Each is drawn by chance, and durable before anybody hears of it. So whoever saw one
 * start of a node can tell whether the data that the node has now descend from it: an old copy of the directory that was put
 * back does not know that start, and of two processes on copies of one directory, neither knows the other's.
 */
export interface IncarnationHistory {
  /** How many there have been. */
  readonly count: number;
  /** The last of them. */
  readonly recent: readonly string[];
}

/** The newest start that was seen of another node, and how many there had been. */
export interface Incarnation {
  readonly count: number;
  readonly start: string;
}

/** So many are remembered: whoever missed more of them in a row cannot tell any more, and lets the node in. */
const REMEMBERED = 32;

export const NO_STARTS: IncarnationHistory = { count: 0, recent: [] };

export function begin({ count, recent }: IncarnationHistory, start: string): IncarnationHistory {
  return { count: count + 1, recent: [...recent, start].slice(-REMEMBERED) };
}

/** Whether data with this lineage descend from those of which `seen` was a start. */
export function descends({ count, recent }: IncarnationHistory, seen: Incarnation): boolean {
  const index = recent.length - 1 - (count - seen.count);
  // It began longer ago than is remembered.
  if (index < 0 && count > seen.count) return true;
  return recent[index] === seen.start;
}

export function latestIncarnation({ count, recent }: IncarnationHistory): Incarnation {
  return { count, start: recent.at(-1) ?? '' };
}

const TEXT = /^([1-9]\d{0,14}):((?:[0-9a-f]{8},){0,31}[0-9a-f]{8})$/;

/** As a node tells its lineage to its peers. */
export function formatIncarnations({ count, recent }: IncarnationHistory): string {
  return `${count}:${recent.join(',')}`;
}

/** Reads what a peer tells; null if it is no lineage. */
export function parseIncarnations(text: string): IncarnationHistory | null {
  const [, count, starts] = TEXT.exec(text) ?? [];
  if (count === undefined || starts === undefined) return null;
  const recent = starts.split(',');
  return recent.length <= Number(count) ? { count: Number(count), recent } : null;
}
