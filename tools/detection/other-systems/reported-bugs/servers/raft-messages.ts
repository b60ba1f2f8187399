import type { Entry, Snapshot } from './raft-log.ts';

/** The log position is the candidate's last, or the one before the leader's entries. */
export interface Request {
  term: number;
  from: number;
  logIndex: number;
  logTerm: number;
}
export interface Append extends Request {
  entries: Entry[];
  commit: number;
  snapshot?: Snapshot;
  round?: number;
}

/** `index` is the last that matches, or after a rejection the one to try next. */
export interface Reply {
  term: number;
  success: boolean;
  index: number;
  round?: number;
}
