// A restart rebuilds the user's state by applying the log again. This _replay_ happens once, and it can go wrong in two
// ways. `apply` may use something that the program has not set up yet, or a deployment may have changed what an old
// command does. In both cases, the member would serve a state that contradicts the results it has acknowledged.
//
// Against the first, the user's commands are held back until the program says that it is set up, which it does by
// calling the replica. Meanwhile the member votes, stores entries and may lead. It also applies the replica's own
// entries up to the first command, so that a new cluster forms without a call on each member.
//
// Against both, a running member stores the checksum of its results in its member record, together with the position of
// the last entry that the checksum covers. The replay must arrive at the same checksum at that position. Until it has,
// the member takes no snapshot, stores no other checksum and sends no digest, so a refused replay leaves the data as
// they were. Calls need no such rule, because they wait for the commit index, which is at or after that position.
//
// The state itself is not compared, because a correct deployment may change the form of a snapshot. A wrong `apply`
// whose results stay the same therefore passes. Only the comparison of the members (../digest) can notice that.
import {
  systemClock,
  type Clock,
  type Entry,
  type LogPosition,
  type RaftNode,
  type SnapshotBytes,
  type StateMachine,
} from '@seaworthy/core';

import { messageOf, ReplicaError } from '../errors.ts';
import { invalidMachine } from '../machine/check-machine.ts';
import { isCommandEntry } from '../machine/entries.ts';
import type { Outcome, ReplicatedMachine } from '../machine/replicated-machine.ts';
import type { AppliedDigest, EndedChecksum } from '../membership/member-record.ts';
import { pause } from '../util/pause.ts';

const CHECK_MS = 5;
/** If a clock has not run a deferred task after this much real time, it is assumed to be standing still. */
const STANDSTILL_MS = 1_000;

const REMEDIES = [
  'The data are intact.',
  'If apply() uses something that the program sets up, set it up before startReplica().',
  'If snapshot() or restore() leaves out a part of the state, correct them, and make restore() rebuild that part where a snapshot lacks it.',
  "If you have changed apply(), keep the old behaviour for old commands: raise the machine's level, and check context.level.",
  'Alternatively, start the previous code, and call takeSnapshot() after the last command.',
  'If no code can reproduce the results, as with Date.now() in apply(), correct apply() and keep a copy of this directory.',
  'While another member runs, this one can then start with an empty directory.',
  'Otherwise, recoverReplica() accepts the new results, and may lose what the old ones acknowledged',
].join(' ');

function otherResults(index: number): ReplicaError {
  return invalidMachine(
    `apply() gives other results for the commands up to index ${index} than it gave before this start, so this member stops. ${REMEDIES}`,
  );
}

/** The state machine that a replica's node runs. It decides when the log is applied, and verifies the results. */
export class Replay implements StateMachine<Outcome> {
  readonly #machine: ReplicatedMachine;
  /** The user's commands after this index wait. */
  #limit = 0;
  /** The stored checksum, until the replay has confirmed it or a snapshot has made it irrelevant. */
  #expected: AppliedDigest | undefined;
  #digest: AppliedDigest | undefined;
  /** The checksums that have ended since the snapshot from which this member started. */
  #ended: readonly EndedChecksum[] = [];
  /** Set while the node waits at a command. */
  #resume: (() => void) | null = null;
  #isApplying = false;
  #trusted: PromiseWithResolvers<void> | null = Promise.withResolvers();

  constructor(machine: ReplicatedMachine) {
    this.#machine = machine;
    machine.onResultsEnd = (position, value) => this.#onResultsEnd(position, value);
  }

  /** Whether all commands may be applied. */
  get isOpen(): boolean {
    return this.#limit === Infinity;
  }

  /** Whether a committed command is being held back. */
  get isHolding(): boolean {
    return this.#resume !== null;
  }

  /** Whether the user's `apply` is running. */
  get isApplying(): boolean {
    return this.#isApplying;
  }

  /** Resolves once the state may be stored and shown to other members. Null from then on. */
  get trusted(): Promise<void> | null {
    return this.#trusted?.promise ?? null;
  }

  /** The checksum to store. Undefined if the stored checksum must stay. */
  get digest(): AppliedDigest | undefined {
    return this.#digest;
  }

  /** Call when the node has restored its stored snapshot, whose index is `snapshot`, and has applied nothing yet. */
  expect(stored: AppliedDigest | undefined, snapshot: number): void {
    if (stored !== undefined && stored.index > snapshot) this.#expected = stored;
  }

  /** Lets the node apply the commands up to `index`. */
  admit(index: number): void {
    if (index <= this.#limit) return;
    this.#limit = index;
    this.#resume?.();
    this.#resume = null;
    this.#settle();
  }

  /** The node's `applyGate`. */
  gate(entries: readonly Entry[]): number | Promise<void> {
    const held = this.isOpen
      ? -1
      : entries.findIndex((each) => each.index > this.#limit && isCommandEntry(each));
    if (held === 0) return new Promise((resolve) => (this.#resume = resolve));
    return this.#machine.gate(held === -1 ? entries : entries.slice(0, held));
  }

  apply(entries: readonly Entry[]): readonly Outcome[] {
    const expected = this.#expected;
    if (expected === undefined) return this.#applyAndNote(entries);
    const covered = entries.filter(({ index }) => index <= expected.index);
    const outcomes = this.#applyAgain(covered);
    if ((entries.at(-1) as Entry).index < expected.index) return outcomes;
    const last = covered.at(-1);
    // After a rollback of the other members' disks, the log may have a different entry at that index.
    const isComparable = last?.index === expected.index && last.term === expected.term;
    // Older records have a second part after a space, which describes the state.
    if (isComparable && Number.parseInt(expected.value, 10) !== this.#machine.ownResults)
      throw otherResults(expected.index);
    this.#expected = undefined;
    this.#settle();
    const rest = entries.slice(covered.length);
    return rest.length === 0 ? outcomes : [...outcomes, ...this.#applyAndNote(rest)];
  }

  snapshot(): SnapshotBytes {
    return this.#machine.snapshot();
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#machine.restore(chunks);
    // A snapshot from the leader brings its own checksum.
    this.#expected = undefined;
    this.#ended = [];
    this.#settle();
  }

  /** Call once the node has stopped. It ends the wait of a snapshot, which a stopped node no longer takes. */
  close(): void {
    this.#trusted?.resolve();
  }

  /** Applies entries that this member has applied without an error before this start. */
  #applyAgain(entries: readonly Entry[]): readonly Outcome[] {
    try {
      return this.#applyNow(entries);
    } catch (error) {
      if (!(error instanceof ReplicaError) || error.code !== 'apply_failed') throw error;
      // The usual advice, to refuse the command, would change a result that has been acknowledged.
      throw new ReplicaError(
        'apply_failed',
        `apply() threw on a command that it had applied before this start, at or after index ${(entries[0] as Entry).index}: ${messageOf(error.cause)}. ${REMEDIES}`,
        { cause: error.cause },
      );
    }
  }

  #applyAndNote(entries: readonly Entry[]): readonly Outcome[] {
    const outcomes = this.#applyNow(entries);
    // A higher level restarts the checksum. Until the next command, the earlier checksum is the one that covers results.
    if (this.#machine.hasResults) {
      const { term, index } = entries.at(-1) as Entry;
      this.#digest = { term, index, value: String(this.#machine.ownResults), ended: this.#ended };
    }
    return outcomes;
  }

  /** Without this, a deployment could drop the behaviour of an earlier level while the log still has its commands. */
  #onResultsEnd({ term, index }: LogPosition, value: number): void {
    const stored = this.#expected?.ended?.find((each) => each.index === index && each.term === term);
    if (stored !== undefined && stored.value !== value) throw otherResults(index);
    this.#ended = [...this.#ended, { term, index, value }];
  }

  #applyNow(entries: readonly Entry[]): readonly Outcome[] {
    this.#isApplying = true;
    try {
      return this.#machine.apply(entries);
    } finally {
      this.#isApplying = false;
    }
  }

  #settle(): void {
    if (!this.isOpen || this.#expected !== undefined) return;
    this.#trusted?.resolve();
    this.#trusted = null;
  }
}

/**
 * Whether `clock` advances on its own. A test may advance its clock only once it has the replica, and no replay can run
 * while the clock stands still.
 */
export function isAdvancing(clock: Clock): Promise<boolean> {
  return new Promise((resolve) => {
    // This result is deferred too. If the event loop was merely blocked, the task on `clock` then still runs first.
    const cancel = systemClock.schedule(STANDSTILL_MS, () => systemClock.defer(() => resolve(false)));
    clock.defer(() => {
      cancel();
      resolve(true);
    });
  });
}

/**
 * Resolves once a node that has just started has applied the entries that it knew to be committed, up to `limit`. It
 * also resolves as soon as `hasEnded` returns true.
 */
export async function untilReplayed(
  node: Pick<RaftNode<unknown>, 'status'>,
  clock: Clock,
  hasEnded: () => boolean,
  limit: number,
): Promise<void> {
  // The node raises its commit index in a deferred step.
  await new Promise<void>((resolve) => clock.defer(resolve));
  const { commit } = node.status();
  while (node.status().applied < Math.min(commit, limit) && !hasEnded()) await pause(clock, CHECK_MS);
}
