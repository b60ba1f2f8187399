export interface Size {
  readonly timeLimitSeconds: number;
  /** The mean length of a fault of the archivers or the store. */
  readonly intervalMs: number;
  /** How many random revisions are restored, and how many random seconds are read. */
  readonly revisions: number;
  readonly seconds: number;
}

export const LONG: Size = { timeLimitSeconds: 120, intervalMs: 2_500, revisions: 20, seconds: 10 };
/** Each kind of fault once. Every restore starts two programs, so twenty would take longer than the faults. */
export const SHORT: Size = { timeLimitSeconds: 12, intervalMs: 900, revisions: 6, seconds: 3 };
