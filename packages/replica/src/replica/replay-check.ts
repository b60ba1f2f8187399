// A restart applies the log to the user's state machine again. Without the option `replay`, that happens before
// `startReplica` resolves. This goes wrong if `apply` uses something that the program sets up only after that call, and
// it can go unnoticed if `apply` catches the error.
//
// A running member therefore stores a digest of what it has applied. The digest always includes the checksum of the
// results, and also includes a digest of the state if that is cheap. This file takes these digests, and compares the
// first replay with the stored digest.
//
// The remedy for a wrong replay is a second replay (postponed-replay.ts). A second replay asks `restore` to go back in
// time, which Raft itself never does and many machines cannot do. It therefore needs evidence, which is either an error
// or a digest that differs. A missing digest is not evidence.
import type { Clock, Entry, LogPosition, SnapshotBytes, StateMachine } from '@seaworthy/core';

import type { Answer } from '../machine/answer.ts';
import type { Outcome, ReplicatedMachine } from '../machine/replicated-machine.ts';
import type { AppliedDigest } from '../membership/member-record.ts';
import { isRepeatable, stateDigestOf } from './state-digest.ts';

/**
 * The limits for a state that counts as small. Computing a digest blocks the event loop. If the state is larger than
 * `bytes`, or its digest took longer than `ms` twice in a row, its digest is taken only when the member stops.
 */
const SMALL = { bytes: 1_048_576, ms: 20 };

/** The results and state that a member had when it stored an {@link AppliedDigest}. */
export interface StoredOutcome {
  readonly index: number;
  /** The checksum of the results. */
  readonly results: number;
  /** Undefined if the state was too large, or has no digest. */
  readonly state: string | undefined;
}

/**
 * Tracks what the node applies, produces the digests that the member stores, and compares a replay with the last stored
 * digest.
 */
export class ReplayCheck implements StateMachine<Outcome> {
  /** The index of the last entry that the machine was given. */
  through = 0;
  /**
   * The digest of the state before the replay. It is taken only if there is no stored digest of the state against which
   * a second replay could be checked.
   */
  base: string | undefined;
  #needsBase = false;
  readonly #machine: ReplicatedMachine;
  readonly #clock: Clock;
  /** Undefined after a restore, and after a command that failed. */
  #applied: LogPosition | undefined;
  #latest: AppliedDigest | undefined;
  #stored: StoredOutcome | undefined;
  /** Whether a command of the user has run since the start or the last restore. */
  #hasCommands = false;
  #isSmall = true;
  #lastCostMs = 0;

  constructor(machine: ReplicatedMachine, clock: Clock) {
    this.#machine = machine;
    this.#clock = clock;
  }

  /** What the replay is compared with. */
  get stored(): StoredOutcome | undefined {
    return this.#stored;
  }

  /** Call before a first replay. */
  beforeReplay(stored: AppliedDigest | undefined): void {
    this.#stored = stored && outcomeOf(stored);
    this.#needsBase = this.#stored?.state === undefined;
  }

  apply(entries: readonly Entry[]): readonly Outcome[] {
    if (this.through === 0 && this.#needsBase) this.base = stateDigestOf(this.#machine);
    const { term, index } = entries.at(-1) as Entry;
    this.through = index;
    this.#applied = undefined;
    const outcomes = this.#machine.apply(entries);
    this.#applied = { term, index };
    this.#hasCommands ||= outcomes.some(isAnswer);
    return outcomes;
  }

  snapshot(): SnapshotBytes {
    return this.#machine.snapshot();
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    let bytes = 0;
    async function* counted(): AsyncIterable<Uint8Array> {
      for await (const chunk of chunks) {
        bytes += chunk.length;
        yield chunk;
      }
    }
    [this.#applied, this.#hasCommands] = [undefined, false];
    await this.#machine.restore(counted());
    this.#isSmall &&= bytes <= SMALL.bytes || this.#machine.user.digest !== undefined;
  }

  /**
   * Returns the digest to store, or undefined if nothing is known to be applied. It covers a large state only if
   * `atAnyCost` is set.
   */
  capture(atAnyCost: boolean): AppliedDigest | undefined {
    const [applied, latest] = [this.#applied, this.#latest];
    if (applied === undefined) return undefined;
    if (latest?.index === applied.index && (!atAnyCost || outcomeOf(latest).state !== undefined))
      return latest;
    const state = this.#isSmall || atAnyCost ? this.#timedDigest(atAnyCost) : undefined;
    const value = `${this.#machine.ownResults}${state === undefined ? '' : ` ${state}`}`;
    if (latest?.index === applied.index && latest.value === value) return latest;
    return (this.#latest = { ...applied, value });
  }

  /** Compares the replay, which has just ended, with the stored digest. */
  async compare(): Promise<'agrees' | 'differs' | 'uncovered'> {
    const [stored, machine] = [this.#stored, this.#machine];
    if (!this.#hasCommands) return 'agrees';
    if (stored?.index !== this.through) return 'uncovered';
    if (machine.ownResults !== stored.results) return 'differs';
    // Equal results do not confirm the replay, because `apply` may return the same value whether or not it did its work.
    if (stored.state === undefined) return 'uncovered';
    const { state } = outcomeOf(this.capture(true) as AppliedDigest);
    if (state === stored.state) return 'agrees';
    return state !== undefined && (await isRepeatable(state, machine)) ? 'differs' : 'uncovered';
  }

  /** Computes the digest of the state, and records whether the next digest will be cheap enough to take. */
  #timedDigest(atAnyCost: boolean): string | undefined {
    const start = this.#clock.monotonicNow();
    const state = stateDigestOf(this.#machine, atAnyCost ? Infinity : SMALL.bytes);
    const costMs = this.#clock.monotonicNow() - start;
    this.#isSmall &&= state !== undefined && Math.min(costMs, this.#lastCostMs) <= SMALL.ms;
    this.#lastCostMs = costMs;
    return state;
  }
}

function isAnswer(outcome: Outcome): outcome is Answer {
  return typeof outcome === 'object' && outcome !== null;
}

function outcomeOf({ index, value }: AppliedDigest): StoredOutcome {
  const space = value.indexOf(' ');
  return space === -1
    ? { index, results: Number(value), state: undefined }
    : { index, results: Number(value.slice(0, space)), state: value.slice(space + 1) };
}
