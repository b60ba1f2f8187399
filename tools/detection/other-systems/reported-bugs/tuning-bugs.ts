import type { ReportedBug } from './reported-bug.ts';
import { LOCK_BUGS } from './tuning/lock.ts';
import { OUTBOX_BUGS } from './tuning/outbox.ts';
import { PRIMARY_BACKUP_BUGS } from './tuning/primary-backup.ts';
import { QUORUM_BUGS } from './tuning/quorum.ts';
import { RAFT_BUGS } from './tuning/raft.ts';

/** The bugs that may be used to tune the runner. */
export const TUNING_BUGS: readonly ReportedBug[] = [
  ...RAFT_BUGS,
  ...QUORUM_BUGS,
  ...PRIMARY_BACKUP_BUGS,
  ...LOCK_BUGS,
  ...OUTBOX_BUGS,
];
