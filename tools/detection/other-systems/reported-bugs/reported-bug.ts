export const SERVERS = ['raft', 'quorum', 'primary-backup', 'lock', 'outbox'] as const;

export type ServerName = (typeof SERVERS)[number];

/** A mistake from a public tracker, adapted to one of the servers. */
export interface ReportedBug {
  /** The switch that turns it on. */
  readonly id: string;
  readonly server: string;
  readonly what: string;
  /** A schedule under which clients can observe it, derived from the code and not from a run. */
  readonly trigger: string;
  /** The URL of the report. */
  readonly source: string;
}
