/** The guarantees that feature runs check, by the name that a violation reports. */
export const FEATURE_PROPERTIES = {
  'numbers-grow': 'no revision, fencing token, lease id or session id is given out twice, and none goes back',
  'writes-kept': 'a read finds the latest acknowledged write of its cluster, or a later one',
  'true-outcome':
    'a write takes effect at most once, and never after an error that denies it; disposing never throws',
  'new-cluster-noticed':
    'after a restore, recovery or wipe, leases and locks signal their loss, watches end, and writers go on',
  'one-holder': 'a lock has one holder at a time, through both APIs',
  'loss-signalled': 'the holder of a lock whose key was deleted gets its signal',
  'permits-kept': 'a semaphore has no more holders than permits, and its holders agree on that number',
  'one-leader': "an election has one leader for each token, and each leader's token is higher than the last",
  'leader-observed':
    'an observer sees leaders and their values in order, and reaches the current one in time',
  'registration-kept': 'a registered key is back in time with its latest value, and is gone after its end',
  'watch-complete': 'a watch delivers every change once and in order',
  'watch-not-silent': 'a watch delivers an acknowledged change in time, or ends with an error',
  'watch-accepted': 'a watch from the revision of a read is accepted, and ends only for a reason',
  'watch-rights': 'a watch delivers no change that was made after its user lost the right to read',
  'mirror-exact': 'a mirror equals the store at its revision, and its events add up to it',
  'mirror-current': 'a current mirror holds every write that was acknowledged more than its maximum lag ago',
  'mirror-catches-up': 'a mirror reaches an acknowledged write in time, and is then current',
  'lease-rights': 'revoking a lease deletes no key that the user may not write',
  'lease-outlives-login': "the renewals of a lease of etcd's clients go on when their login expires",
  'backup-current': 'a backup holds every acknowledged write, or is marked as possibly stale',
  'one-address': 'through a balancer alone, doctor and status find every member of a healed cluster running',
} as const;

export type FeatureProperty = keyof typeof FEATURE_PROPERTIES;

/** Reports that a property does not hold. */
export type Violate = (property: FeatureProperty, message: string) => void;
