// The second replay, for a first one that threw or differs from the stored digest (replay-check.ts). The machine is reset with
// `restore`, and the log is applied again once the program has set itself up.
//
// A `restore` may keep part of the later state, such as a counter of ids or a set of seen requests. So the second replay counts only
// if it repeats a known outcome: that which the member had stored, or that of the first replay, as after a deployment. Otherwise the
// member stops. It stores no snapshot and no digest until that is decided, so its data stay intact.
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

/** What is left of a start whose replay must be repeated. */
export interface DoubtfulReplay<Machine extends AnyStateMachine = AnyStateMachine> {
  readonly why: string;
  readonly machine: ReplicatedMachine<Machine>;
  readonly hold: StateHold;
  /** The index of the last entry that the machine was given. */
  readonly through: number;
  /** Null if the member has a snapshot on its disk. */
  readonly initial: Uint8Array | null;
  /** The digest of the state before that replay, if it was taken. */
  readonly before: string | undefined;
  /** Whether an error ended that replay, or escaped from work that it had begun. */
  readonly hasThrown: boolean;
  /** False if an error ended that replay. */
  readonly isComplete: boolean;
  /** The checksum of that replay's results, up to the point where it ended. */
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
  /** Reads the snapshot to which the log is applied. Null once another has replaced the first replay. */
  #base: (() => AsyncIterable<Uint8Array>) | null = null;
  #skipsRestore = false;
  #resetting: Promise<unknown> = Promise.resolve();
  /** The digests of the state around the reset. Null if this machine's states cannot be compared. */
  #states: { readonly ofFirst: string | undefined; readonly afterReset: string } | null = null;
  /** Whether the results have matched those of a first replay that ended early. */
  #hasMatchedFirstPart = false;
  #resolve: () => void = () => undefined;
  #finished: Promise<void> | null = new Promise((resolve) => (this.#resolve = resolve));

  constructor(machine: ReplayCheck, first: DoubtfulReplay) {
    this.#machine = machine;
    this.#first = first;
    this.#end = first.stored?.index ?? first.through;
  }

  /** Null once the second replay has been accepted. Until then, nothing may be stored of its state. */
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
    // The first replay ended at an unknown command, so the checksum is compared before each one.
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

  /** Results alone do not show a failed reset, since `apply` may return nothing. */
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
 * Resolves once a leader tells `node` what is committed, since a program must expect commands from then on. It also
 * resolves after `limitMs`, so that a member without a majority regains its state too, and when the node `hasEnded`.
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
