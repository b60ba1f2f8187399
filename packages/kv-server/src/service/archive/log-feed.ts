/*
 * Gives an archiver the committed entries of the log, page by page. Any member can do that. It reads the entries from
 * its disk and keeps nothing between two requests, so a slow archiver costs no memory.
 *
 * A page also says when its entries were written. These times always come from the leader (`append-times.ts`), because
 * only the leader appends an entry between a write's request and its answer. That makes the state "at a time" exact: it
 * has every write that was acknowledged before that time, and none that began later.
 *
 * `archived-log.ts` keeps entries on disk while the archive lacks them, and `archive-reports.ts` knows how far the
 * archive is behind. The archiver and the archive's format are in the client package.
 */
import { crc32 } from 'node:zlib';

import { logIndex, type Clock, type Entry, type NodeId } from '@seaworthy/core';
import { z } from 'zod';

import { HOUSEKEEPING } from '../../machine/entries/housekeeping.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import type { Caller } from '../auth/caller.ts';
import type { Privileges } from '../auth/privileges.ts';
import type { KvNode } from '../kv-node.ts';
import { refusal } from '../refusals.ts';
import type { TimeMark } from './append-times.ts';
import type { ArchiveReport } from './archive-reports.ts';
import type { ArchivedLog } from './archived-log.ts';

const PAGE_BYTES = 2 * 1_048_576;
/** The marks of a page must fit into an answer between nodes. */
const MAX_MARKS = 500;
const MAX_READERS = 4;
const REMEMBERED_FINGERPRINTS = 16;

/** A request to the leader for the times of the entries from `from` on. `applied` is the last entry that the asker has. */
export const timesQuestion = z.object({ from: z.int().min(1), applied: z.int().min(0) });

export const leaderTimes = z.object({
  nowMs: z.number(),
  marks: z.array(z.tuple([z.int(), z.int(), z.boolean()]).readonly()).min(1),
  /** The second in which the entry after `applied` was appended, if there is one. */
  next: z.int().nullable(),
});

export type TimesQuestion = z.infer<typeof timesQuestion>;
export type LeaderTimes = z.infer<typeof leaderTimes>;

/** Times are seconds since 1970, on the leader's clock. */
export interface LogPage {
  readonly identity: string;
  /** Whether the cluster was restored or recovered. */
  readonly isSuccessor: boolean;
  /** An index that includes every write that was acknowledged before the request. */
  readonly applied: number;
  /** The revision at `applied`. */
  readonly revision: number;
  readonly now: number;
  /** No entry after `applied` was acknowledged before this second. */
  readonly until: number;
  /** The fingerprint of the entry after which the archiver asked to read, or else of `applied`, if it is still in the log. */
  readonly previous: string | null;
  /** Whether this node no longer has the entries that follow that one. */
  readonly isCompacted: boolean;
  readonly entries: PageEntries | null;
}

interface PageEntries {
  /** The index and the fingerprint of the last entry. */
  readonly last: number;
  readonly fingerprint: string;
  /** Whether an idle cluster writes such entries too. */
  readonly isHousekeeping: boolean;
  /** If false, the entries may be older than their times say. */
  readonly isExact: boolean;
  /** How many entries were written in each second. */
  readonly times: readonly { readonly count: number; readonly second: number }[];
  /** Null for an entry of Raft itself. */
  readonly commands: readonly (Uint8Array | null)[];
}

export interface LogFeedOptions {
  readonly clock: Clock;
  readonly machine: Pick<KvStateMachine, 'lastIndex' | 'revision' | 'floor'>;
  readonly privileges: Privileges;
  /** Null until this node has joined a cluster. */
  readonly member: () => {
    readonly node: Pick<KvNode, 'status'>;
    readonly log: ArchivedLog;
    readonly identity: string;
  } | null;
  readonly askLeader: (leader: NodeId, question: TimesQuestion) => Promise<LeaderTimes>;
  readonly onReport: (report: ArchiveReport) => void;
}

export class LogFeed {
  readonly #options: LogFeedOptions;
  /** The fingerprints of the last entries of recent pages, so that an idle archiver causes no reads of the disk. */
  readonly #fingerprints = new Map<number, string>();
  /** The connections that are in the audit log. A line for every page would drown the other lines. */
  readonly #audited = new WeakSet<object>();
  #readers = 0;

  constructor(options: LogFeedOptions) {
    this.#options = options;
  }

  /**
   * Reads the entries after the index `after`, or only the position of the log if `after` is undefined. The position
   * includes every write that was acknowledged before the call. Rejects with an `ErrorReply`.
   */
  async read(caller: Caller, after: number | undefined, report: ArchiveReport | null): Promise<LogPage> {
    const { clock, privileges, onReport } = this.#options;
    const beganAt = clock.monotonicNow();
    await privileges.catchUp();
    // The log reveals as much as a backup, so the same rights and interceptors apply.
    await privileges.requireRoot(caller, 'backup', true);
    return await privileges.intercept(caller, 'backup', '', async () => {
      if (this.#readers >= MAX_READERS) return await busy('too many archivers are reading from this server');
      const connection = caller.output ?? caller;
      if (!this.#audited.has(connection)) privileges.noteDone(caller, 'backup', '');
      this.#audited.add(connection);
      if (report !== null) onReport(report);
      this.#readers++;
      try {
        return await this.#page(after, beganAt);
      } finally {
        this.#readers--;
      }
    });
  }

  /** This node's answer to a {@link timesQuestion}. */
  times(log: ArchivedLog, { from, applied }: TimesQuestion): LeaderTimes {
    const nowMs = this.#options.clock.wallNow();
    const now = secondOf(nowMs);
    const next = applied < log.lastAppended ? (log.times.from(applied + 1, 1, now)[0]?.[1] ?? null) : null;
    return { nowMs, marks: log.times.from(from, MAX_MARKS, now), next };
  }

  async #page(asked: number | undefined, beganAt: number): Promise<LogPage> {
    const { clock, machine, member, askLeader } = this.#options;
    const joined = member();
    if (joined === null) return await busy('this server is still recovering its data');
    const { node, log, identity } = joined;
    const { id, leader, applied: appliedByNode } = node.status();
    if (leader === null) return await busy('the cluster is electing a leader');
    const { revision, floor, lastIndex } = machine;
    const applied = Math.max(appliedByNode, lastIndex);
    const after = asked ?? applied;
    const question = { from: after + 1, applied };
    const { nowMs, marks, next } =
      leader === id
        ? this.times(log, question)
        : await askLeader(leader, question).catch((error: unknown) =>
            busy(`the leader ${leader} did not say when it wrote its entries (${(error as Error).message})`),
          );
    // A write that `applied` lacks was either appended already, or was acknowledged after this request began.
    const until = Math.min(next ?? Infinity, secondOf(nowMs - (clock.monotonicNow() - beganAt)));
    const position = { identity, isSuccessor: floor > 0, applied, revision, now: secondOf(nowMs), until };
    await log.written();
    const previous = after > applied ? null : await this.#fingerprintAt(log, after);
    if (after >= applied) return { ...position, previous, isCompacted: false, entries: null };
    const through = Math.min(applied, lastInOrder(marks));
    const read = await log.read(logIndex(after + 1), logIndex(through), PAGE_BYTES);
    return {
      ...position,
      previous,
      isCompacted: read === null,
      entries: read && this.#describe(read, marks),
    };
  }

  #describe(entries: readonly Entry[], marks: readonly TimeMark[]): PageEntries {
    const last = entries.at(-1) as Entry;
    const covering = marks.filter(([index]) => index <= last.index);
    const commands = entries.map(({ kind, data }) => (kind === 'command' ? data : null));
    return {
      last: last.index,
      fingerprint: this.#remember(last),
      isHousekeeping: commands.every((data) => data === null || HOUSEKEEPING.includes(data)),
      isExact: covering.every(([, , isOwn]) => isOwn),
      times: covering.map(([index, second], at) => ({
        count: (covering[at + 1]?.[0] ?? last.index + 1) - index,
        second,
      })),
      commands,
    };
  }

  /** Null if the entry was compacted. */
  async #fingerprintAt(log: ArchivedLog, index: number): Promise<string | null> {
    const known = this.#fingerprints.get(index);
    if (known !== undefined) return known;
    const [entry] = (await log.read(logIndex(index), logIndex(index), 0)) ?? [];
    return entry === undefined ? null : this.#remember(entry);
  }

  #remember({ index, term, data }: Entry): string {
    const fingerprint = `${term}-${crc32(data).toString(16)}`;
    if (this.#fingerprints.size >= REMEMBERED_FINGERPRINTS) this.#fingerprints.clear();
    this.#fingerprints.set(index, fingerprint);
    return fingerprint;
  }
}

/**
 * The last index up to which the marks are complete, are all of one kind, and never go back. A page ends there, so that
 * the archiver meets a step of the clock only between two pages.
 */
function lastInOrder(marks: readonly TimeMark[]): number {
  for (const [at, [index, second, isOwn]] of marks.entries()) {
    const before = marks[at - 1];
    if (before !== undefined && (second < before[1] || isOwn !== before[2] || at === MAX_MARKS - 1))
      return index - 1;
  }
  return Infinity;
}

function secondOf(ms: number): number {
  return Math.floor(ms / 1_000);
}

function busy(why: string): Promise<never> {
  // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- each API maps refusals to its own errors
  return Promise.reject(refusal('busy', `${why}; try again`));
}
