import { RaftError } from '../errors.ts';
import type { LogStore, StateMachine } from '../ports/index.ts';
import type { Restored } from '../raft/state.ts';
import { TermRuns } from '../raft/term-runs.ts';
import { logIndex, type Entry, type LogIndex, type LogPosition, type SnapshotMeta } from '../raft/types.ts';
import type { StoredLog } from '../ports/log-store.ts';
import { applyCommands } from './apply-commands.ts';
import { restore } from './restore.ts';
import type { NodeOptions, NodeWarning } from './types.ts';

/** Bytes of the log that are read and applied at a time. */
const REPLAY_BYTES = 512 * 1024;

/** The recovered state from which a node starts. */
export interface Recovered extends Restored {
  /** The size of the snapshot, if there is one. */
  readonly snapshotBytes?: number;
}

/**
 * Reads back what a node stored and restores its state machine from the newest snapshot. Fails with `corrupt_state` if
 * the log needs a snapshot that is not there.
 */
export async function recover(
  { logStore, snapshotStore, stateMachine, committed }: NodeOptions<unknown>,
  warn: (warning: NodeWarning) => void = () => undefined,
): Promise<Recovered> {
  const snapshot = await snapshotStore.latest();
  const loaded = await loadLog(logStore, snapshot?.index ?? logIndex(0), committed);
  const stored = await withTermOf(snapshot, loaded, logStore);
  const { base } = stored;
  if (base.index > (snapshot?.index ?? 0)) {
    const found = snapshot === null ? 'there is none' : `the newest is at ${snapshot.index}`;
    throw new RaftError(
      'corrupt_state',
      `the log begins after ${base.index} and needs a snapshot at that index or later; ${found}`,
    );
  }
  if (snapshot === null) return { ...stored, snapshot };
  const chunks = snapshotStore.read(snapshot);
  const isLogWhole = base.index === 0 && holds(stored, snapshot);
  const unlessEmpty = isLogWhole ? await withBytes(chunks) : chunks;
  const snapshotBytes = unlessEmpty === null ? 0 : await restore(stateMachine, unlessEmpty, warn);
  if (unlessEmpty === null) {
    await replay(logStore, stateMachine, snapshot.index);
    const message = `the snapshot at ${snapshot.index} has 0 bytes, so the state was rebuilt from the log; check what snapshot() returns`;
    warn({ type: 'warning', code: 'empty_snapshot', message });
  }
  if (holds(stored, snapshot)) return { ...stored, snapshot, snapshotBytes };
  // The node crashed between storing a received snapshot and resetting the log to it, so the reset is completed now.
  const position = { index: snapshot.index, term: snapshot.term };
  await logStore.reset(position);
  const { hardState, lost, salvaged } = stored;
  return {
    hardState,
    base: position,
    entries: [],
    snapshot,
    snapshotBytes,
    ...(lost !== undefined && { lost }),
    ...(salvaged !== undefined && { salvaged }),
  };
}

/** Loads the log. Committed entries stay on the disk until they are applied, so that a long log needs little memory. */
async function loadLog(logStore: LogStore, snapshot: LogIndex, committed?: LogPosition): Promise<StoredLog> {
  const stored = await logStore.load(logIndex(Math.max(snapshot, committed?.index ?? 0)));
  const { omitted, ...rest } = stored;
  if (omitted === undefined) return stored;
  const mayOmit = committed !== undefined && omitted.configurations !== undefined && holds(stored, committed);
  const through = logIndex(Math.max(snapshot, stored.base.index, mayOmit ? committed.index : 0));
  if (omitted.through <= through) return stored;
  // The later entries must be loaded, because the node may have to truncate them, or may need them to determine the
  // cluster's members.
  const pieces = await Array.fromAsync(readLog(logStore, through + 1, omitted.through));
  const entries = [...pieces, stored.entries].flat();
  if (through === stored.base.index) return { ...rest, entries };
  const terms = omitted.terms.filter(({ first }) => first <= through);
  const configurations = omitted.configurations?.filter(({ index }) => index <= through) ?? [];
  return { ...rest, entries, omitted: { through, terms, configurations } };
}

async function* readLog(
  logStore: LogStore,
  from: number,
  through: LogIndex,
): AsyncIterable<readonly Entry[]> {
  for (let next = from; next <= through;) {
    const entries = (await logStore.read(logIndex(next), through, REPLAY_BYTES)) ?? [];
    if (entries.length === 0) throw new RaftError('corrupt_state', `entry ${next} of the log cannot be read`);
    yield entries;
    next += entries.length;
  }
}

/** Returns the same chunks, or null if they contain no bytes. */
async function withBytes(chunks: AsyncIterable<Uint8Array>): Promise<AsyncIterable<Uint8Array> | null> {
  const source = chunks[Symbol.asyncIterator]();
  let first = await source.next();
  while (first.done !== true && first.value.byteLength === 0) first = await source.next();
  if (first.done === true) return null;
  const unread = [first];
  return {
    [Symbol.asyncIterator]: () => ({
      next: async () => unread.pop() ?? (await source.next()),
      return: async () => (await source.return?.()) ?? { done: true, value: undefined },
    }),
  };
}

/**
 * Rebuilds the state from the log instead of from an empty snapshot. The snapshot may be empty because the state was
 * never written to it, and the log gives the right state whether or not that is so.
 */
async function replay(logStore: LogStore, machine: StateMachine<unknown>, through: LogIndex): Promise<void> {
  for await (const entries of readLog(logStore, 1, through)) {
    const commands = entries.filter(({ kind }) => kind === 'command');
    if (commands.length > 0) applyCommands(machine, commands);
  }
}

/**
 * Raises the stored term to the snapshot's term if necessary. A snapshot may have become durable before the node's
 * newer term did. The node had reached the snapshot's term when it stored the snapshot. It cannot have voted in that
 * term, because the vote would have been stored too.
 */
async function withTermOf(
  snapshot: SnapshotMeta | null,
  stored: StoredLog,
  logStore: LogStore,
): Promise<StoredLog> {
  if (snapshot === null || snapshot.term <= stored.hardState.term) return stored;
  const hardState = { term: snapshot.term, votedFor: null };
  await logStore.append({ hardState, entries: [] });
  return { ...stored, hardState };
}

function holds({ base, omitted, entries }: StoredLog, { index, term }: LogPosition): boolean {
  if (index === base.index) return term === base.term;
  const loadedAfter = omitted?.through ?? base.index;
  const found =
    index > loadedAfter ? entries[index - loadedAfter - 1]?.term : new TermRuns(omitted).at(index);
  return found === term;
}
