// This file implements the second replay, which is needed if the first replay threw or differs from the stored digest
// (see replay-check.ts). The machine is reset with `restore`, and the log is applied again once the program has set
// itself up.
//
// A `restore` may keep part of the later state, such as a counter of ids or a set of seen requests. The second replay
// is therefore accepted only if it reproduces a known outcome. That is either the outcome that the member had stored,
// or the outcome of the first replay, which may legitimately differ after a deployment. Otherwise the member stops. It
// stores no snapshot and no digest until this is decided, so its data stay intact.
import type { Clock, Entry, RaftNode, SnapshotBytes, SnapshotStore, StateMachine } from '@seaworthy/core';

import type { Outcome, ReplicatedMachine } from '../machine/replicated-machine.ts';
import { chunksOf } from '../machine/snapshot.ts';
import type { StateHold } from '../machine/state-hold.ts';
import type { AnyStateMachine } from '../machine/types.ts';
import { pause } from '../util/pause.ts';
import type { ReplayCheck, StoredOutcome } from './replay-check.ts';
import { untrustedReplay } from './replay-messages.ts';
import { isRepeatable, stateDigestOf } from './state-digest.ts';

const CHECK_MS = 5;

/** What a start hands over to the next start when its replay must be repeated. */
export interface DoubtfulReplay<Machine extends AnyStateMachine = AnyStateMachine> {
  readonly why: string;
  readonly machine: ReplicatedMachine<Machine>;
  readonly hold: StateHold;
  /** The index of the last entry that the machine was given. */
  readonly through: number;
  /** The state before the first command. Null if the member has a snapshot on its disk. */
  readonly initial: Uint8Array | null;
  /** The digest of the state before the first replay, if such a digest was taken. */
  readonly before: string | undefined;
  /** Whether the first replay ended with an error, or started asynchronous work that threw. */
  readonly hasThrown: boolean;
  /** False if the first replay ended with an error. */
  readonly isComplete: boolean;
  /** The checksum of the first replay's results, up to the point where that replay ended. */
  readonly results: number;
  readonly stored: StoredOutcome | undefined;
}

/**
 * Lets the program see the state of the first replay until {@link reset}, after which the node applies the log again.
 */
export class PostponedReplay implements StateMachine<Outcome> {
  readonly #machine: ReplayCheck;
  readonly #first: DoubtfulReplay;
  /** The index at which the second replay is judged. */
  readonly #end: number;
  /**
   * Reads the snapshot to which the log is applied. Null once a different snapshot has replaced the state of the first
   * replay.
   */
  #base: (() => AsyncIterable<Uint8Array>) | null = null;
  #skipsRestore = false;
  #resetting: Promise<unknown> = Promise.resolve();
  /** The digests of the state before and after the reset. Null if this machine's states cannot be compared. */
  #states: { readonly ofFirst: string | undefined; readonly afterReset: string } | null = null;
  /** Whether the results of the second replay have matched the results of a first replay that ended early. */
  #hasMatchedFirstPart = false;
  #resolve: () => void = () => undefined;
  #finished: Promise<void> | null = new Promise((resolve) => (this.#resolve = resolve));

  constructor(machine: ReplayCheck, first: DoubtfulReplay) {
    this.#machine = machine;
    this.#first = first;
    this.#end = first.stored?.index ?? first.through;
  }

  /** Null once the second replay has been accepted. Until then, none of its state may be stored. */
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
    if (this.#finished === null) return this.#machine.apply(entries);
    const count = entries.findIndex(({ index }) => index >= this.#end) + 1;
    if (count === 0) return this.#replay(entries);
    const outcomes = this.#replay(entries.slice(0, count));
    if (!this.#hasKnownResults()) throw untrustedReplay('results');
    if (!this.#hasKnownState()) throw untrustedReplay('state');
    this.#finish();
    return count === entries.length ? outcomes : [...outcomes, ...this.#machine.apply(entries.slice(count))];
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
    const { machine } = this.#first;
    const ofFirst = stateDigestOf(machine);
    const restoring = this.#machine.restore(this.#base());
    this.#resetting = restoring.catch(() => undefined);
    await restoring;
    const afterReset = stateDigestOf(machine);
    if (afterReset !== undefined && (await isRepeatable(afterReset, machine)))
      this.#states = { ofFirst, afterReset };
  }

  #replay(entries: readonly Entry[]): readonly Outcome[] {
    const { machine, results, isComplete, stored } = this.#first;
    if (isComplete || stored !== undefined) return this.#machine.apply(entries);
    // It is not known at which command the first replay ended, so the checksums are compared before each command.
    return entries.flatMap((entry) => {
      this.#hasMatchedFirstPart ||= machine.ownResults === results;
      return this.#machine.apply([entry]);
    });
  }

  #hasKnownResults(): boolean {
    const { machine, results, isComplete, stored } = this.#first;
    const asFirst = isComplete ? machine.ownResults === results : this.#hasMatchedFirstPart;
    return asFirst || machine.ownResults === stored?.results;
  }

  /** Compares the states too, because `apply` may return nothing, and then the results cannot reveal a failed reset. */
  #hasKnownState(): boolean {
    if (this.#states === null) return true;
    const { machine, results, before, hasThrown, isComplete, stored } = this.#first;
    const { ofFirst, afterReset } = this.#states;
    const state = stateDigestOf(machine);
    if (state === stored?.state || (isComplete && state === ofFirst)) return true;
    // If the first replay was wrong and no state was stored, only the reset itself can be checked.
    const isFirstWrong = hasThrown || machine.ownResults !== results;
    return isFirstWrong && stored?.state === undefined && (before === undefined || before === afterReset);
  }

  #finish(): void {
    this.#finished = null;
    this.#resolve();
  }
}

/**
 * Resolves once a leader has told `node` which entries are committed, since a program must expect commands from then
 * on. It also resolves after `limitMs`, so that a member without a majority regains its state too, and as soon as
 * `hasEnded` returns true.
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
