import type { State } from '../../api/live/live-feed.ts';

/** The range of log indexes that all strips show, from `start` (exclusive) to `end` (inclusive). */
export interface LogWindow {
  readonly start: number;
  readonly end: number;
}

/** A run of entries. `left` and `width` are shares of the strip, from 0 to 1. */
export interface LogRun {
  readonly left: number;
  readonly width: number;
}

export interface LogStrip {
  readonly terms: readonly (LogRun & { readonly term: number })[];
  /** The entries that a snapshot has replaced. */
  readonly snapshot: LogRun | null;
  readonly unapplied: LogRun | null;
  readonly uncommitted: LogRun | null;
}

type Log = Pick<State, 'terms'> & {
  readonly status: Readonly<Record<'snapshot' | 'applied' | 'commit' | 'last', number>>;
};

const MIN_ENTRIES = 120;
/** The window extends far enough back that the shortest committed log fills a fifth of its strip. */
const REACH = 1.25;

export function windowOf(logs: readonly Log[]): LogWindow {
  const end = Math.max(1, ...logs.map(({ status }) => status.last));
  const lowest = Math.min(end, ...logs.map(({ status }) => status.commit));
  return { start: Math.max(0, end - Math.max(MIN_ENTRIES, Math.ceil(REACH * (end - lowest)))), end };
}

/** The parts of a log that lie in the window. */
export function stripOf({ terms, status }: Log, { start, end }: LogWindow): LogStrip {
  const run = (after: number, through: number): LogRun | null => {
    const [from, to] = [Math.max(after, start), Math.min(through, status.last, end)];
    return to <= from ? null : { left: (from - start) / (end - start), width: (to - from) / (end - start) };
  };
  return {
    terms: terms.flatMap(([first, term], position) => {
      const found = run(first - 1, (terms[position + 1]?.[0] ?? Infinity) - 1);
      return found === null ? [] : [{ ...found, term }];
    }),
    snapshot: run(0, status.snapshot),
    unapplied: run(status.applied, status.commit),
    uncommitted: run(status.commit, status.last),
  };
}

/**
 * The number of committed entries that a log lacks. The log's own uncommitted entries count as present only if they are
 * from the newest term.
 */
export function lagOf(log: Log, logs: readonly Log[]): number {
  const lastTermOf = ({ terms }: Log): number => terms.at(-1)?.[1] ?? 0;
  const isCurrent = logs.every((other) => lastTermOf(other) <= lastTermOf(log));
  const held = isCurrent ? log.status.last : log.status.commit;
  return Math.max(0, ...logs.map(({ status }) => status.commit - held));
}
