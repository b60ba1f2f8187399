import { summaryOf } from '../headline.ts';
import type { Frame } from '../recording.ts';

/** A stretch of time with one leader, or with none. Time that was not seen belongs to no stretch. */
export interface LeaderTerm {
  readonly begin: number;
  end: number;
  readonly leader: string | null;
  readonly term: number;
}

/** The leader of each frame, memoized, as frames are immutable. */
const known = new WeakMap<Frame, { readonly leader: string | null; readonly term: number }>();

export function leaderTerms(frames: readonly Frame[]): readonly LeaderTerm[] {
  const found: LeaderTerm[] = [];
  for (const frame of frames) {
    const { leader, term } = known.get(frame) ?? summaryOf(frame);
    known.set(frame, { leader, term });
    const last = frame.isAfterGap === true ? undefined : found.at(-1);
    if (last !== undefined) last.end = frame.at;
    // Failed elections raise the term, but together they count as a single period without a leader.
    if (last?.leader !== leader || (leader !== null && last.term !== term))
      found.push({ begin: frame.at, end: frame.at, leader, term });
  }
  return found;
}
