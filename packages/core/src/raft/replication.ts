import { endOfRun } from './bytes.ts';
import type { RaftConfig } from './config.ts';
import { invariant } from './invariant.ts';
import type { Leadership } from './leadership.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './state.ts';
import {
  logIndex,
  type Entry,
  type EntryKind,
  type LogIndex,
  type NodeId,
  type SnapshotMeta,
} from './types.ts';

/**
 * The maximum number of appends whose entries are read from the store at once. With only one append per read, a
 * follower would hardly catch up with a busy leader.
 */
const APPENDS_PER_LOAD = 16;

/**
 * Appends entries of the current term to the log, and starts sending them to all peers. Returns the index of the first
 * new entry.
 */
export function append(
  state: RaftState,
  leadership: Leadership,
  kind: EntryKind,
  data: readonly Uint8Array[],
): LogIndex {
  const first = logIndex(state.log.last.index + 1);
  const entries = data.map((bytes, offset): Entry => {
    return { term: state.term, index: (first + offset) as LogIndex, kind, data: bytes };
  });
  state.appendToLog(entries);
  for (const [peer, progress] of leadership.progress) replicate(state, leadership, peer, progress);
  return first;
}

/** Sends whatever `peer` lacks, as far as flow control allows. */
export function replicate(state: RaftState, leadership: Leadership, peer: NodeId, progress: Progress): void {
  const { config, log } = state;
  while (
    !progress.isPaused(config.maxInflightAppends, config.maxInflightBytes) &&
    progress.next <= log.last.index
  ) {
    if (progress.next <= log.base.index) {
      sendSnapshot(state, peer, progress);
      return;
    }
    if (!log.isInMemory(progress.next)) {
      load(state, peer, progress);
      return;
    }
    sendEntries(
      state,
      leadership,
      peer,
      progress,
      log.slice(progress.next, log.last.index, config.maxAppendBytes),
    );
  }
}

function load({ log, config, out }: RaftState, to: NodeId, progress: Progress): void {
  const from = logIndex(progress.next);
  if (progress.loading === from) return;
  progress.loading = from;
  const maxBytes = bytesToLoad(config, progress);
  out.push({ type: 'load-entries', to, from, through: log.lastOutOfMemory, maxBytes });
}

/** The number of bytes that flow control lets through now. Reading more would be wasted. */
function bytesToLoad({ maxAppendBytes, maxInflightBytes }: RaftConfig, progress: Progress): number {
  const allowed = progress.state === 'replicate' ? maxInflightBytes - progress.inflightBytes : 0;
  return Math.min(Math.max(allowed, maxAppendBytes), APPENDS_PER_LOAD * maxAppendBytes);
}

/** Sends the entries that were read for `peer`, if they are still the next entries that the peer needs. */
export function handleEntriesLoaded(
  state: RaftState,
  leadership: Leadership,
  peer: NodeId,
  from: LogIndex,
  entries: readonly Entry[] | null,
): void {
  const progress = leadership.progress.get(peer);
  if (progress?.loading !== from) return;
  progress.loading = null;
  const { config, log } = state;
  // If nothing is sent now, the follower's next answer triggers another attempt.
  if (entries === null || progress.next !== from || from <= log.base.index) return;
  const isPaused = (): boolean => progress.isPaused(config.maxInflightAppends, config.maxInflightBytes);
  if (isPaused()) return;
  invariant(entries.length > 0, `no entry was read from ${from} on`);
  for (const [offset, { index, term }] of entries.entries())
    invariant(
      index === from + offset && log.termAt(index) === term,
      `entry ${index} of term ${term} was read for ${from + offset} of term ${log.termAt(from + offset)}`,
    );
  for (let start = 0; start < entries.length && !isPaused();) {
    const end = endOfRun(entries, start, entries.length, config.maxAppendBytes);
    sendEntries(state, leadership, peer, progress, entries.slice(start, end));
    start = end;
  }
  replicate(state, leadership, peer, progress);
}

function sendEntries(
  state: RaftState,
  leadership: Leadership,
  peer: NodeId,
  progress: Progress,
  entries: readonly Entry[],
): void {
  sendAppend(state, leadership, peer, progress, entries);
  if (progress.state === 'probe') {
    progress.probing = true;
    return;
  }
  const bytes = entries.reduce((sum, entry) => sum + entry.data.length, 0);
  progress.sent((entries.at(-1) as Entry).index, bytes, leadership.ticks, state.commit);
}

/**
 * Sends an empty append to find out up to where the logs agree. The answer also reveals whether appends in flight were
 * lost.
 */
export function probe(state: RaftState, leadership: Leadership, peer: NodeId, progress: Progress): void {
  if (progress.next <= state.log.base.index) {
    sendSnapshot(state, peer, progress);
    return;
  }
  sendAppend(state, leadership, peer, progress, []);
  if (progress.state === 'probe') progress.probing = true;
}

function sendAppend(
  state: RaftState,
  leadership: Leadership,
  peer: NodeId,
  progress: Progress,
  entries: readonly Entry[],
): void {
  const index = logIndex(progress.next - 1);
  const previousTerm = state.log.termAt(index);
  invariant(previousTerm !== undefined, `the term of entry ${index} is unknown`);
  const previous = { index, term: previousTerm };
  const { round } = leadership.reads;
  state.out.send(peer, {
    type: 'append-request',
    term: state.term,
    previous,
    entries,
    commit: state.commit,
    round,
  });
}

function sendSnapshot(state: RaftState, peer: NodeId, progress: Progress): void {
  // A peer that does not answer heartbeats would not receive a snapshot either. This function is called again when the
  // peer answers.
  if (!isActive(state, progress)) return;
  progress.becomeSnapshot(state.snapshot?.index ?? state.log.base.index);
  state.out.push({ type: 'send-snapshot', to: peer, term: state.term });
}

/** Whether a follower answered lately. */
export function isActive({ config }: RaftState, { heard, silentTicks }: Progress): boolean {
  return heard && silentTicks < config.electionTicks;
}

export function handleSnapshotSent(
  state: RaftState,
  leadership: Leadership,
  peer: NodeId,
  meta: SnapshotMeta | null,
  ok: boolean,
): void {
  const progress = leadership.progress.get(peer);
  if (progress?.state !== 'snapshot') return;
  progress.becomeProbe(ok && meta !== null ? meta.index + 1 : progress.match + 1);
  // After a failure, the leader retries when the next heartbeat is answered, not immediately.
  progress.probing = true;
  if (ok) probe(state, leadership, peer, progress);
}

export function handleUnreachable(leadership: Leadership, peer: NodeId): void {
  const progress = leadership.progress.get(peer);
  if (progress?.state === 'replicate') progress.becomeProbe(progress.match + 1);
}
