/**
 * The revisions between the history that was restored from etcd's snapshot and the first revision of the new cluster.
 * etcd may have assigned these revisions to changes that the snapshot lacks, so they count as compacted.
 */
export interface RevisionGap {
  /** The revision of the snapshot. */
  readonly after: number;
  /** The first revision of the new cluster. */
  readonly before: number;
}

/** Whether the keys as they were at `revision` are unknown. */
export function isInGap(gap: RevisionGap | undefined, revision: number): gap is RevisionGap {
  return gap !== undefined && revision > gap.after && revision < gap.before;
}

/**
 * Whether a watch that begins at `since` would follow revisions whose changes are unknown. The new cluster's first
 * revision is exempt, because a watch may begin at any revision that a read can return.
 */
export function followsGap(gap: RevisionGap | undefined, since: number): gap is RevisionGap {
  return isInGap(gap, since - 1) && since < gap.before;
}
