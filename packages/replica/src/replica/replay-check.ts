import type { Clock, Entry, LogPosition, SnapshotBytes, StateMachine } from '@seaworthy/core';

import type { Outcome, ReplicatedMachine } from '../machine/replicated-machine.ts';
import type { AppliedDigest } from '../membership/member-record.ts';
import { stateDigestOf } from './state-digest.ts';

/** A digest blocks the event loop, so that of a state which is larger, or slower twice in a row, is taken only at a stop. */
const SMALL = { bytes: 1_048_576, ms: 20 };

/** Follows what the node applies, gives the digests that the member stores, and compares a replay with the last of them. */
export class ReplayCheck implements StateMachine<Outcome> {
  /** The index of the last entry that the machine was given. */
  through = 0;
  /** The digest of the state to which the replay was applied, if that is known. */
  base: string | undefined;
  #takeBase: (() => string | undefined) | null = null;
  readonly #machine: ReplicatedMachine;
  readonly #clock: Clock;
  /** Undefined after a restore, and after a command that failed. */
  #applied: LogPosition | undefined;
  #latest: AppliedDigest | undefined;
  /** Whether a command of the user has run since the start or the last restore. */
  #hasCommands = false;
  #isSmall = true;
  #lastCostMs = 0;

  constructor(machine: ReplicatedMachine, clock: Clock) {
    this.#machine = machine;
    this.#clock = clock;
  }

  /** Call before a first replay. A large state gets a {@link base} only if a second replay is certain. */
  beforeReplay(stored: AppliedDigest | undefined): void {
    this.#takeBase = () => (this.#isSmall || stored === undefined ? stateDigestOf(this.#machine) : undefined);
  }

  apply(entries: readonly Entry[]): readonly Outcome[] {
    if (this.through === 0) this.base = this.#takeBase?.();
    const { term, index } = entries.at(-1) as Entry;
    this.through = index;
    this.#applied = undefined;
    const outcomes = this.#machine.apply(entries);
    this.#applied = { term, index };
    this.#hasCommands ||= outcomes.some((outcome) => typeof outcome === 'object' && outcome !== null);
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
    this.#isSmall &&=
      bytes <= SMALL.bytes || this.#machine.user.digest !== undefined || this.#machine.isStreamed;
  }

  /** The digest of the state and of all results. Undefined if there is none, or if it would take long and is not `atAnyCost`. */
  capture(atAnyCost: boolean): AppliedDigest | undefined {
    const applied = this.#applied;
    if (applied === undefined) return undefined;
    if (this.#latest?.index === applied.index) return this.#latest;
    if (!this.#isSmall && !atAnyCost) return undefined;
    const start = this.#clock.monotonicNow();
    const state = stateDigestOf(this.#machine, atAnyCost ? Infinity : SMALL.bytes);
    const costMs = this.#clock.monotonicNow() - start;
    this.#isSmall &&= state !== undefined && Math.min(costMs, this.#lastCostMs) <= SMALL.ms;
    this.#lastCostMs = costMs;
    if (state === undefined) return undefined;
    return (this.#latest = { ...applied, value: `${this.#machine.ownResults} ${state}` });
  }

  /** Why the replay may have gone wrong; null if it has given the state and the results that the member had. */
  doubt(stored: AppliedDigest | undefined): string | null {
    if (!this.#hasCommands || (stored !== undefined && this.capture(true)?.value === stored.value))
      return null;
    return stored === undefined
      ? 'no stored digest covers it'
      : 'it has not given the state and the results that this member had';
  }
}

/** Whether a digest of {@link ReplayCheck.capture} has this checksum of the results, whatever its state. */
export function hasResults(digest: AppliedDigest | undefined, results: number): boolean {
  return digest?.value.startsWith(`${results} `) === true;
}
