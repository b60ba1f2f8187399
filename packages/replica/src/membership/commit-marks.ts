import { logIndex, term, type LogPosition, type NodeId, type NodeInspection } from '@seaworthy/core';
import { z } from 'zod';

import { committedOn } from './acknowledged.ts';

/**
 * What a member remembers about committed entries. Raft forgets its commit index at every restart, and the progress of
 * followers at every election. Raft needs neither of them as long as disks keep what they have synced. Members store
 * both as marks in order to notice a disk that was rolled back. A mark stays true for ever, so marks may be stored late
 * and exchanged in any order.
 */
export interface CommitMarks {
  /** The last committed entry in this member's own log. */
  readonly committed: LogPosition;
  /**
   * For each recent term, the first committed entry of that term that this member has seen. The oldest term comes
   * first.
   */
  readonly terms: readonly LogPosition[];
  /** For each voter, the last committed entry that it is known to have stored. */
  readonly stored: Readonly<Record<string, LogPosition>>;
}

const REMEMBERED_TERMS = 32;

export const NO_MARKS: CommitMarks = {
  committed: { term: term(0), index: logIndex(0) },
  terms: [],
  stored: {},
};

export const positionSchema: z.ZodType<LogPosition> = z.object({
  term: z.int().min(0).transform(term),
  index: z.int().min(0).transform(logIndex),
});

export const marksSchema: z.ZodType<CommitMarks> = z.object({
  committed: positionSchema,
  terms: z.array(positionSchema),
  stored: z.record(z.string(), positionSchema),
});

/** The marks in a peer's handshake; null if its release sends none. */
export function parseMarks(text: string | undefined): CommitMarks | null {
  try {
    return marksSchema.parse(JSON.parse(text ?? ''));
  } catch {
    return null;
  }
}

/** Whether a log that ends at `last` is less up to date than one that ends at `mark` (Raft §5.4.1). */
export function isBefore(last: LogPosition, mark: LogPosition): boolean {
  return last.term < mark.term || (last.term === mark.term && last.index < mark.index);
}

/**
 * Checks whether, according to `terms`, a later term has replaced entries at or before `committed`. Returns the
 * position at which that term begins, or undefined if there is none. Terms never decrease along a log, so the check
 * works even where both logs were compacted.
 */
export function replacedAt(committed: LogPosition, terms: CommitMarks['terms']): LogPosition | undefined {
  return terms.find((start) => start.term > committed.term && start.index <= committed.index);
}

/** Returns `marks`, advanced by the node's current state and by the marks that a peer has `reported` for the voters. */
export function advance(
  marks: CommitMarks,
  node: NodeInspection,
  reported: CommitMarks['stored'] = {},
): CommitMarks {
  const { id, commit, durable, configuration } = node.view;
  const committed = latest(marks.committed, positionAt(node, Math.min(commit, durable)));
  const storedBy = (voter: NodeId): LogPosition =>
    latest(
      markOf(marks.stored, voter),
      markOf(reported, voter),
      voter === id ? committed : positionAt(node, committedOn(voter, node)),
    );
  const voters = [...new Set([...configuration.voters, ...configuration.outgoing])];
  return {
    committed,
    terms: [...marks.terms, ...termsAfter(marks.committed.term, committed, node)].slice(-REMEMBERED_TERMS),
    stored: Object.fromEntries(voters.map((voter) => [voter, storedBy(voter)])),
  };
}

/** The last committed entry that `member` is known to have stored. */
export function markOf(stored: CommitMarks['stored'], member: string): LogPosition {
  return (Object.hasOwn(stored, member) ? stored[member] : undefined) ?? NO_MARKS.committed;
}

function latest(...positions: readonly LogPosition[]): LogPosition {
  return positions.reduce((a, b) => (isBefore(a, b) ? b : a));
}

/** The position of the entry at `index`, or the zero position if the log does not reach back that far. */
function positionAt(node: NodeInspection, index: number): LogPosition {
  const found = node.termAt(logIndex(index));
  return found === undefined ? NO_MARKS.committed : { term: found, index: logIndex(index) };
}

/**
 * Returns the position at which each term after `known` begins. It searches the log up to `last`, except for the part
 * that has been compacted.
 */
function termsAfter(known: number, last: LogPosition, node: NodeInspection): readonly LogPosition[] {
  const starts: LogPosition[] = [];
  let end = last;
  while (end.term > known && starts.length < REMEMBERED_TERMS) {
    let [low, high] = [0, end.index as number];
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2);
      if (positionAt(node, middle).term === end.term) high = middle;
      else low = middle;
    }
    starts.unshift({ term: end.term, index: logIndex(high) });
    end = positionAt(node, low);
  }
  return starts;
}
