import { History } from './history.ts';

/** A note about one client call, kept for the failure report. */
export interface CallNote {
  readonly atMs: number;
  text: string;
}

/** What the clients of one run did and saw. */
export class Observations {
  readonly history: History;
  readonly calls: CallNote[] = [];
  /** Likely causes of a failure, by kind. */
  readonly hints = new Map<'retry' | 'peek' | 'overlap', string>();
  reads = 0;
  unknownOutcomes = 0;
  /** The highest number of rounds that any client has begun. */
  rounds = 0;
  /** The most recent replica error that ended a client's round. */
  lastError: string | null = null;
  /** The time at which the history stopped being linearizable. This is known only at the end of the run. */
  brokenAtMs: number | null = null;

  constructor(nowMs: () => number) {
    this.history = new History(nowMs);
  }
}
