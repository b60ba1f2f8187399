import type { Clock, Entry, RaftNode, SnapshotBytes, SnapshotStore, StateMachine } from '@seaworthy/core';

import { invalidMachine } from '../machine/check-machine.ts';
import type { Outcome, ReplicatedMachine } from '../machine/replicated-machine.ts';
import { chunksOf } from '../machine/snapshot.ts';
import type { StateHold } from '../machine/state-hold.ts';
import type { AnyStateMachine } from '../machine/types.ts';
import { pause } from '../util/pause.ts';
import { stateDigestOf } from './state-digest.ts';

const CHECK_MS = 5;

/** The state before the first command. */
export interface BaseState {
  readonly snapshot: Uint8Array;
  readonly digest: string | undefined;
}

/** What a start leaves behind whose replay must be repeated. */
export interface DoubtfulReplay<Machine extends AnyStateMachine = AnyStateMachine> {
  readonly why: string;
  readonly machine: ReplicatedMachine<Machine>;
  readonly hold: StateHold;
  /** The index of the last entry that the machine was given. */
  readonly through: number;
  /** Null if the member has a snapshot on its disk. */
  readonly initial: BaseState | null;
}

/** Leaves the state of the first replay to the program until {@link reset}, after which the node applies the log again. */
export class PostponedReplay implements StateMachine<Outcome> {
  readonly #machine: StateMachine<Outcome>;
  readonly #first: DoubtfulReplay;
  /** Reads the snapshot to which the log is applied. Null once another has replaced the first replay. */
  #base: (() => AsyncIterable<Uint8Array>) | null = null;
  #skipsRestore = false;
  #resetting: Promise<unknown> = Promise.resolve();
  /** The digest of a state that `restore` has failed to replace, which the second replay must then leave as it is. */
  #unreplaced: string | undefined;

  constructor(machine: StateMachine<Outcome>, first: DoubtfulReplay) {
    this.#machine = machine;
    this.#first = first;
  }

  /** Call before the node starts, which restores the stored snapshot. */
  async prepare(store: SnapshotStore): Promise<void> {
    const { through, initial } = this.#first;
    const stored = await store.latest();
    this.#skipsRestore = stored !== null && stored.index < through;
    this.#base = stored === null ? initial && (() => chunksOf(initial.snapshot)) : () => store.read(stored);
  }

  apply(entries: readonly Entry[]): readonly Outcome[] {
    const { through, machine } = this.#first;
    const end = this.#unreplaced === undefined ? 0 : entries.findIndex(({ index }) => index === through) + 1;
    if (end === 0) return this.#machine.apply(entries);
    const outcomes = this.#machine.apply(entries.slice(0, end));
    if (stateDigestOf(machine) !== this.#unreplaced)
      throw invalidMachine(
        "restore() has left the state as it was, so a second replay has applied commands twice. It must replace the whole state. With the option replay: 'before' or 'after', the log is applied once",
      );
    this.#unreplaced = undefined;
    return end === entries.length ? outcomes : [...outcomes, ...this.#machine.apply(entries.slice(end))];
  }

  snapshot(): SnapshotBytes {
    if (this.#unreplaced !== undefined) throw invalidMachine('restore() has not replaced the state');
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
    this.#unreplaced = undefined;
    await this.#machine.restore(chunks);
  }

  async reset(): Promise<void> {
    if (this.#base === null) return;
    const { machine, initial } = this.#first;
    const before = initial?.digest === undefined ? undefined : stateDigestOf(machine);
    const restoring = this.#machine.restore(this.#base());
    this.#resetting = restoring.catch(() => undefined);
    await restoring;
    if (before !== initial?.digest && before === stateDigestOf(machine)) this.#unreplaced = before;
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
