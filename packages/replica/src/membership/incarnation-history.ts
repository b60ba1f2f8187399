/**
 * The history of a node's incarnations (starts), newest last. It is used to detect a rolled-back or cloned data
 * directory. Each incarnation has a random id that is durable before any peer learns it. A peer that saw an incarnation
 * can therefore check that the node's current data descend from it. A restored old copy lacks that incarnation, and two
 * processes that run on copies of one directory lack each other's incarnations.
 */
export interface IncarnationHistory {
  /** The total number of starts. */
  readonly count: number;
  /** The ids of the most recent starts. */
  readonly recent: readonly string[];
}

/** One start of a peer: its ordinal number and its random id. */
export interface Incarnation {
  readonly count: number;
  readonly start: string;
}

/** How many starts the history keeps. A peer that missed more starts in a row cannot check the node, and accepts it. */
const REMEMBERED = 32;

export const NO_STARTS: IncarnationHistory = { count: 0, recent: [] };

export function begin({ count, recent }: IncarnationHistory, start: string): IncarnationHistory {
  return { count: count + 1, recent: [...recent, start].slice(-REMEMBERED) };
}

/** Whether data with this history descend from the incarnation `seen`. */
export function descends({ count, recent }: IncarnationHistory, seen: Incarnation): boolean {
  const index = recent.length - 1 - (count - seen.count);
  // `seen` is older than the oldest start in the history, so it cannot be checked.
  if (index < 0 && count > seen.count) return true;
  return recent[index] === seen.start;
}

export function latestIncarnation({ count, recent }: IncarnationHistory): Incarnation {
  return { count, start: recent.at(-1) ?? '' };
}

const TEXT = /^([1-9]\d{0,14}):((?:[0-9a-f]{8},){0,31}[0-9a-f]{8})$/;

/** The form in which a node sends its history to peers. */
export function formatIncarnations({ count, recent }: IncarnationHistory): string {
  return `${count}:${recent.join(',')}`;
}

/** Parses a peer's history; null if it is malformed. */
export function parseIncarnations(text: string): IncarnationHistory | null {
  const [, count, starts] = TEXT.exec(text) ?? [];
  if (count === undefined || starts === undefined) return null;
  const recent = starts.split(',');
  return recent.length <= Number(count) ? { count: Number(count), recent } : null;
}
