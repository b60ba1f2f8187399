import { History } from './history.ts';

/** A call of a client, for the report of a failure. */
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
  /** The most rounds that a client has begun. */
  rounds = 0;
  /** The last error of a replica that ended a round. */
  lastError: string | null = null;
  /** When the history ceased to be linearizable, which is found out only at the end. */
  brokenAtMs: number | null = null;

  constructor(nowMs: () => number) {
    this.history = new History(nowMs);
  }
}
