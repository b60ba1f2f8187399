import { invariant } from './invariant.ts';
import type { Leadership } from './leadership.ts';
import { isActive } from './replication.ts';
import type { RaftState } from './state.ts';
import { logIndex, type SnapshotMeta } from './types.ts';

/** A follower that restores a large snapshot may be silent for a while. After this many election timeouts it counts as gone. */
const MAX_SILENT_TIMEOUTS = 20;

/** Records a snapshot that this node has taken, and drops the entries that no peer will ask for any more. */
export function compact(state: RaftState, meta: SnapshotMeta): void {
  invariant(
    meta.index <= state.commit,
    `a snapshot at ${meta.index} is beyond the commit index ${state.commit}`,
  );
  if (meta.index <= (state.snapshot?.index ?? 0)) return;
  state.snapshot = meta;
  state.pruneConfigurations();
  const { current } = state;
  if (current.role !== 'leader') return compactThrough(state, meta.index - state.config.keepEntries);
  for (const progress of current.progress.values())
    if (progress.retention?.outlasts(meta.index, progress.match, state.config.keepEntriesForSlow) === false)
      progress.retention = null;
  compactAsLeader(state, current);
}

/** Drops the entries that were kept although the newest snapshot covers them. */
export function trimLog(state: RaftState): void {
  const { current } = state;
  const snapshot = state.snapshot?.index ?? 0;
  if (current.role !== 'leader') return compactThrough(state, snapshot);
  current.trimThrough = snapshot;
  compactAsLeader(state, current);
}

/** Compacts the log up to the newest snapshot, except for what followers still need. */
export function compactAsLeader(state: RaftState, leadership: Leadership): void {
  const snapshot = state.snapshot?.index ?? 0;
  const wanted = Math.max(snapshot - state.config.keepEntries, leadership.trimThrough);
  const unneeded = Math.min(wanted, neededBySlow(state, leadership, snapshot));
  const retained = retainedAfter(state, leadership);
  leadership.retainsLog = retained < unneeded || unneeded < leadership.trimThrough;
  compactThrough(state, Math.min(unneeded, retained));
}

function compactThrough({ log, out }: RaftState, through: number): void {
  if (through > log.base.index) out.push({ type: 'compact', through: log.compact(logIndex(through)) });
}

/**
 * Keeps the entries that a responsive but lagging follower still needs, up to a limit, because sending it a snapshot
 * costs more.
 */
function neededBySlow(state: RaftState, leadership: Leadership, snapshot: number): number {
  const { config } = state;
  const late = [...leadership.progress.values()].filter((progress) => isActive(state, progress));
  const slowest = Math.min(snapshot, ...late.map(({ match }) => match));
  return Math.max(slowest, snapshot - Math.max(config.keepEntriesForSlow, config.keepEntries));
}

/** The index after which the log is retained for followers that were sent a snapshot; Infinity if there are none. */
function retainedAfter({ config }: RaftState, leadership: Leadership): number {
  let after = Infinity;
  if (config.keepEntriesForSlow === 0) return after;
  for (const { retention, match, silentTicks } of leadership.progress.values())
    if (retention !== null && silentTicks < MAX_SILENT_TIMEOUTS * config.electionTicks)
      after = Math.min(after, retention.neededAfter(match));
  return after;
}
