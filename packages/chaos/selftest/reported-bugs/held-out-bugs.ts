import type { ReportedBug } from './reported-bug.ts';

export const HELD_OUT_BUGS: readonly ReportedBug[] = [];
