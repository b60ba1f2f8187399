import type { Clock, Entry, RaftNode, SnapshotBytes, SnapshotStore, StateMachine } from '@seaworthy/core';

import { invalidMachine } from '../machine/check-machine.ts';
import type { Outcome, ReplicatedMachine } from '../machine/replicated-machine.ts';
import { chunksOf } from '../machine/snapshot.ts';
import type { StateHold } from '../machine/state-hold.ts';
import type { AnyStateMachine } from '../machine/types.ts';
import type { AppliedDigest } from '../membership/member-record.ts';
import { pause } from '../util/pause.ts';
import { hasResults, type ReplayCheck } from './replay-check.ts';
import { stateDigestOf } from './state-digest.ts';

const CHECK_MS = 5;

/** What a start leaves behind whose replay must be repeated. */
export interface DoubtfulReplay<Machine extends AnyStateMachine = AnyStateMachine> {
  readonly why: string;
  readonly machine: ReplicatedMachine<Machine>;
  readonly hold: StateHold;
  /** The index of the last entry that the machine was given. */
  readonly through: number;
  /** Null if the member has a snapshot on its disk. */
  readonly initial: Uint8Array | null;
  /** The digests of the state before and after that replay; the latter only if it ended without an error. */
  readonly before: string | undefined;
  readonly after: string | undefined;
  /** The checksum of that replay's results. */
  readonly results: number;
  readonly stored: AppliedDigest | undefined;
}

/** Leaves the state of the first replay to the program until {@link reset}, after which the node applies the log again. */
export class PostponedReplay implements StateMachine<Outcome> {
  readonly #machine: ReplayCheck;
  readonly #first: DoubtfulReplay;
  /** Reads the snapshot to which the log is applied. Null once another has replaced the first replay. */
  #base: (() => AsyncIterable<Uint8Array>) | null = null;
  #skipsRestore = false;
  #resetting: Promise<unknown> = Promise.resolve();
  /** The digest of the state after the reset, if the replays can be compared. */
  #afterReset: string | undefined;
  #resolve: () => void = () => undefined;
  #finished: Promise<void> | null = new Promise((resolve) => (this.#resolve = resolve));

  constructor(machine: ReplayCheck, first: DoubtfulReplay) {
    this.#machine = machine;
    this.#first = first;
  }

  /** Null once the second replay has come as far as the first. Until then, nothing may be stored of its state. */
  get finished(): Promise<void> | null {
    return this.#finished;
  }

  /** Call before the node starts, which restores the stored snapshot. */
  async prepare(store: SnapshotStore): Promise<void> {
    const { through, initial } = this.#first;
    const stored = await store.latest();
    this.#skipsRestore = stored !== null && stored.index < through;
    this.#base = stored === null ? initial && (() => chunksOf(initial)) : () => store.read(stored);
  }

  apply(entries: readonly Entry[]): readonly Outcome[] {
    const end =
      this.#finished === null ? 0 : entries.findIndex(({ index }) => index >= this.#first.through) + 1;
    if (end === 0) return this.#machine.apply(entries);
    const outcomes = this.#machine.apply(entries.slice(0, end));
    if (this.#hasResetFailed())
      throw invalidMachine(
        "a second replay has given another state, and restore() seems not to have undone the first. It must replace the whole state. The data are intact: with the option replay: 'before' or 'after', the log is applied once",
      );
    this.#finish();
    return end === entries.length ? outcomes : [...outcomes, ...this.#machine.apply(entries.slice(end))];
  }

  snapshot(): SnapshotBytes {
    return this.#machine.snapshot();
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    if (this.#skipsRestore) {
      this.#skipsRestore = false;
      // The node expects its snapshot to be read.
      for await (const _ of chunks);
      return;
    }
    this.#base = null;
    await this.#resetting;
    await this.#machine.restore(chunks);
    this.#finish();
  }

  async reset(): Promise<void> {
    if (this.#base === null) return;
    const { machine, after } = this.#first;
    // A snapshot that holds the time has another digest at each call.
    const isComparable = after !== undefined && after === stateDigestOf(machine);
    const restoring = this.#machine.restore(this.#base());
    this.#resetting = restoring.catch(() => undefined);
    await restoring;
    if (isComparable) this.#afterReset = stateDigestOf(machine);
  }

  /** A `restore` that only adds to the state serves every other purpose, since it otherwise gets only later states. */
  #hasResetFailed(): boolean {
    const { machine, before = this.#afterReset, after, results, stored } = this.#first;
    if (after === undefined) return false;
    // Where the states cannot be compared, only the loss of the stored results is evidence.
    if (this.#afterReset === undefined) return hasResults(stored, results) && machine.ownResults !== results;
    if (this.#machine.doubt(stored) === null) return false;
    const now = stateDigestOf(machine);
    return now !== after && (this.#afterReset !== before || this.#afterReset === now);
  }

  #finish(): void {
    this.#finished = null;
    this.#resolve();
  }
}

/**
 * Resolves once a leader tells `node` what is committed, since a program must expect commands from then on; or after
 * `limitMs`, so that a member without a majority regains its state too; or once it `hasEnded`.
 */
export async function untilLed(
  node: Pick<RaftNode<unknown>, 'status'>,
  clock: Clock,
  limitMs: number,
  hasEnded: () => boolean,
): Promise<void> {
  const endsAt = clock.monotonicNow() + limitMs;
  await pause(clock, CHECK_MS);
  const before = node.status().commit;
  const isLed = ({ role, leader, commit, last } = node.status()): boolean =>
    role === 'leader' ? commit > before || commit === last : leader !== null;
  while (!isLed() && !hasEnded() && clock.monotonicNow() < endsAt) await pause(clock, CHECK_MS);
}
