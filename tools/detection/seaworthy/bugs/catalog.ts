import { ACCESS_BUGS } from './access.ts';
import { ELECTION_BUGS } from './elections.ts';
import { EPISODE_BUGS } from './episodes.ts';
import { FEATURE_BUGS } from './features.ts';
import { ISOLATION_BUGS } from './isolation.ts';
import { KEYS_BUGS } from './keys.ts';
import { LOG_BUGS } from './log.ts';
import { MEMBER_IDENTITY_BUGS } from './member-identity.ts';
import { MEMBERSHIP_BUGS } from './membership.ts';
import { MIRROR_BUGS } from './mirror.ts';
import type { PlantedBug } from './planted-bug.ts';
import { READ_BUGS } from './reads.ts';
import { SERVICE_BUGS } from './service.ts';
import { SLOW_CLIENT_BUGS } from './slow-clients.ts';
import { SNAPSHOT_BUGS } from './snapshots.ts';
import { STORAGE_BUGS } from './storage.ts';
import { TIMER_BUGS } from './timers.ts';

/** Every bug that can be planted. */
export const PLANTED_BUGS: readonly PlantedBug[] = [
  ...ELECTION_BUGS,
  ...LOG_BUGS,
  ...READ_BUGS,
  ...SNAPSHOT_BUGS,
  ...STORAGE_BUGS,
  ...MEMBERSHIP_BUGS,
  ...MEMBER_IDENTITY_BUGS,
  ...SERVICE_BUGS,
  ...KEYS_BUGS,
  ...ISOLATION_BUGS,
  ...FEATURE_BUGS,
  ...MIRROR_BUGS,
  ...SLOW_CLIENT_BUGS,
  ...EPISODE_BUGS,
  ...ACCESS_BUGS,
  ...TIMER_BUGS,
];
