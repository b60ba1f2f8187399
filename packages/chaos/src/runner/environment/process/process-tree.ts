import { poll } from '../../../util/retry.ts';
import { hasMarker } from './marker.ts';
import { isStopped, readEntry, readProcessTable, type ProcessEntry } from './process-table.ts';

const POLL_MS = 10;
/** A limit is needed, because a process that the runner may not signal can fork forever. */
const MAX_PASSES = 100;

/** What another process needs to find the same tree. */
export interface TreeRecord {
  /** See `marker.ts`. */
  readonly marker?: number;
  /** When the root started: no older process is a member. */
  readonly since: number;
  readonly members: readonly Pick<ProcessEntry, 'pid' | 'started'>[];
}

/**
 * A process with all its descendants. A process is a member if it was a member before, if it has the marker, or if its
 * parent or the leader of its session is a member. Members are looked up before each signal, by id and start time, so a
 * reused id is not signalled.
 */
export class ProcessTree {
  #record: TreeRecord;

  constructor(record: TreeRecord) {
    this.#record = record;
  }

  /** `pid` must be a child of this process that has not been reaped yet, so that the id cannot have been reused. */
  static of(pid: number, marker?: number): ProcessTree {
    const table = readProcessTable();
    const root = table === undefined ? { pid, started: 0 } : table.find((entry) => entry.pid === pid);
    const members = root === undefined ? [] : [root];
    return new ProcessTree({
      ...(marker === undefined ? {} : { marker }),
      since: root?.started ?? 0,
      members,
    });
  }

  get record(): TreeRecord {
    return this.#record;
  }

  /** Call this as soon as a root that led a session has ended, because later its id may belong to another session. */
  rootEnded(pid: number): void {
    this.#record = { ...this.#record, members: this.#record.members.filter((member) => member.pid !== pid) };
    this.members(pid);
  }

  /** The live members, oldest first. `session`: a session that is known to belong to the tree. */
  members(session?: number): readonly ProcessEntry[] {
    const { marker, since, members: known } = this.#record;
    const table = readProcessTable() ?? known.filter(({ pid }) => exists(pid)).map(unlisted);
    const candidates = table.filter(({ pid, started }) => started >= since && pid !== process.pid);
    const isMember = (entry: ProcessEntry): boolean =>
      known.some(({ pid, started }) => pid === entry.pid && started === entry.started) ||
      entry.session === session ||
      (marker !== undefined && hasMarker(entry.pid, marker));
    const pids = new Set(candidates.filter(isMember).map(({ pid }) => pid));
    // Iterating a set also visits what is added meanwhile.
    for (const pid of pids)
      for (const entry of candidates) if (entry.parent === pid || entry.session === pid) pids.add(entry.pid);
    const members = candidates.filter(({ pid }) => pids.has(pid));
    members.sort((a, b) => a.started - b.started || a.pid - b.pid);
    this.#record = { ...this.#record, members };
    return members;
  }

  terminate(signal: NodeJS.Signals): void {
    for (const { pid } of this.members()) send(pid, signal);
  }

  /** SIGSTOP; resolves when all members are stopped, or after `timeoutMs`. */
  async pause(timeoutMs: number): Promise<void> {
    await waitFor(timeoutMs, () => {
      const signalled = this.#stopAll();
      // A member may fork until it has stopped, so the list counts only if it is the same afterwards.
      return signalled.every(isStopped) && this.members().length === signalled.length;
    });
  }

  /**
   * Sends SIGSTOP at once to the members from the last listing. Taking a new listing first would give them time to save
   * their data.
   */
  stopKnown(): void {
    for (const { pid, started } of this.#record.members)
      if (readEntry(pid)?.started === started) send(pid, 'SIGSTOP');
  }

  /** Children first: `su` and `runuser` stop themselves again if they find their child stopped. */
  resume(): void {
    for (const { pid } of this.members().toReversed()) send(pid, 'SIGCONT');
  }

  /**
   * Sends SIGKILL without waiting, and returns whether there was any member. All members are stopped first, so that
   * none of them reacts to the death of another.
   */
  killNow(): boolean {
    const members = this.#stopAll();
    for (const { pid } of members.toReversed()) send(pid, 'SIGKILL');
    return members.length > 0;
  }

  /** SIGKILL; resolves with whether all members were gone within `timeoutMs`. */
  async kill(timeoutMs: number): Promise<boolean> {
    return await waitFor(timeoutMs, () => !this.killNow());
  }

  /** Resolves with whether all members ended within `timeoutMs`. */
  async ended(timeoutMs: number, signal?: AbortSignal): Promise<boolean> {
    await waitFor(timeoutMs, () => signal?.aborted === true || this.members().length === 0);
    return this.members().length === 0;
  }

  /** Repeats until no new member appears, since members may fork while they are signalled. */
  #stopAll(): readonly ProcessEntry[] {
    const signalled = new Set<number>();
    for (let pass = 0; ; pass += 1) {
      const members = this.members();
      const fresh = members.filter(({ pid }) => !signalled.has(pid));
      if (fresh.length === 0 || pass === MAX_PASSES) return members;
      for (const { pid } of fresh) {
        send(pid, 'SIGSTOP');
        signalled.add(pid);
      }
    }
  }
}

async function waitFor(timeoutMs: number, isDone: () => boolean): Promise<boolean> {
  return (await poll(isDone, { timeoutMs, intervalMs: POLL_MS, maxIntervalMs: 10 * POLL_MS })) ?? false;
}

/** Returns false if the process has ended or belongs to another user. Callers read the effect from the kernel. */
function send(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal);
  } catch {
    return false;
  }
}

function exists(pid: number): boolean {
  return send(pid, 0);
}

/** Where processes cannot be listed, the root is the only member. */
function unlisted({ pid, started }: TreeRecord['members'][number]): ProcessEntry {
  return { pid, started, parent: 0, session: 0, state: '?' };
}
