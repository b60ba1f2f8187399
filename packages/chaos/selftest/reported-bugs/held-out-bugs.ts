import type { ReportedBug } from './reported-bug.ts';

/** The bugs that only measure the runner. One that has guided a change to it moves to the tuning set. */
export const HELD_OUT_BUGS: readonly ReportedBug[] = [];
