import type { Clock } from '@seaworthy/core';

import { checksumOf } from '../machine/checksum.ts';
import { encodeEntry } from '../machine/entries.ts';
import { MAX_LEAD_MS, type Stamp } from '../machine/log-clock.ts';
import type { ReplicatedMachine } from '../machine/replicated-machine.ts';
import type { CallNode } from './types.ts';

/** A member that proposes asks for the others' clocks this often, without waiting for them. */
const REFRESH_MS = MAX_LEAD_MS / 2;
/** Commands wait for the others' clocks if the last reading is older than this. */
const VALID_MS = MAX_LEAD_MS * 0.75;
/**
 * A wall clock that differs from the other members' clocks by more than this is not used. A clock that was ahead by
 * less can stall the log's time for up to this long.
 */
const TOLERANCE_MS = 1_000;
/**
 * A request that is in the log but unanswered is repeated after this long, up to `MAX_REQUESTS` times. After that,
 * commands proceed without an answer.
 */
const REPEAT_MS = 250;
const MAX_REQUESTS = 8;

/**
 * Stamps this member's commands, and has another member confirm the time through the log, as `LogClock` requires. A cluster
 * without commands exchanges nothing.
 */
export class ClockExchange {
  readonly #node: CallNode;
  readonly #machine: ReplicatedMachine;
  readonly #clock: Clock;
  readonly #member: number;
  readonly #onConfirmed: () => void;
  /** Requests up to here are replayed, and need no answer. */
  readonly #lastAtStart: number;
  /** The highest clock of the others minus the local monotonic time; Infinity if none is known. */
  #offset = Infinity;
  /**
   * The offset of each member that has answered. It is computed from the time at which the answer was applied, so that
   * it is never too high.
   */
  readonly #leastOffsets = new Map<number, number>();
  #confirmedAt = -Infinity;
  /**
   * When the first unanswered request was made. An answer counts as a reading from that time, since it may be applied
   * here much later.
   */
  #requestedAt = 0;
  /** Requests that are in the log and unanswered. */
  #requests = 0;
  #nextRequestAt = -Infinity;
  #isRequesting = false;
  #isAnswering = false;
  #isAlone = false;

  constructor(
    { id, machine, clock }: { id: string; machine: ReplicatedMachine; clock: Clock },
    node: CallNode,
    onConfirmed: () => void,
  ) {
    this.#node = node;
    this.#machine = machine;
    this.#clock = clock;
    this.#member = checksumOf(id);
    this.#onConfirmed = onConfirmed;
    this.#lastAtStart = node.status().last;
    machine.onClock = (index, stamp, isRequest) => this.#applied(index, stamp, isRequest);
  }

  /** The stamp for commands that are sent now; null while they must wait. */
  stamp(): Stamp | null {
    const { voters, id } = this.#node.status();
    this.#isAlone = voters.length === 1 && voters[0] === id;
    if (this.#isAlone) return this.#stampOf(this.#clock.wallNow());
    const now = this.#clock.monotonicNow();
    if (now - this.#confirmedAt > REFRESH_MS) this.#request(now);
    if (now - this.#confirmedAt > VALID_MS) return null;
    const wall = this.#clock.wallNow();
    const others = now + this.#offset;
    if (wall <= others + TOLERANCE_MS) return this.#stampOf(this.#atLeastOthers(wall, now));
    // Either clock may be the wrong one, so a third gets a moment to answer.
    return now < this.#nextRequestAt && this.#leastOffsets.size < 2 ? null : this.#stampOf(others);
  }

  /** Corrects the wall clock if two other members agree that it is behind. */
  #atLeastOthers(wall: number, now: number): number {
    if (this.#leastOffsets.size < 2) return wall;
    const confirmed = now + ([...this.#leastOffsets.values()].sort((a, b) => b - a)[1] as number);
    return wall < confirmed - TOLERANCE_MS ? confirmed : wall;
  }

  #request(now: number): void {
    if (this.#isRequesting || now < this.#nextRequestAt) return;
    if (this.#requests >= MAX_REQUESTS) return this.#confirm(now, Infinity);
    if (this.#requests === 0) this.#requestedAt = now;
    this.#isRequesting = true;
    this.#propose(true, () => (this.#isRequesting = false));
  }

  #applied(index: number, { member, time }: Stamp, isRequest: boolean): void {
    if (index <= this.#lastAtStart) return;
    const now = this.#clock.monotonicNow();
    if (member === this.#member) {
      if (!isRequest || !this.#isRequesting) return;
      this.#requests++;
      this.#nextRequestAt = now + REPEAT_MS;
    } else if (isRequest) {
      if (this.#isAnswering) return;
      this.#isAnswering = true;
      this.#propose(false, () => (this.#isAnswering = false));
    } else if (this.#requests > 0) {
      this.#confirm(this.#requestedAt, time - this.#requestedAt);
      this.#leastOffsets.set(member, time - now);
      this.#onConfirmed();
    } else {
      // A later answer corrects a first one from a clock that is behind. It may answer another member's request.
      this.#offset = Math.max(this.#offset, time - now);
      this.#leastOffsets.set(member, time - now);
    }
  }

  #confirm(at: number, offset: number): void {
    this.#requests = 0;
    this.#confirmedAt = at;
    this.#offset = offset;
    this.#leastOffsets.clear();
  }

  #propose(isRequest: boolean, then: () => void): void {
    const stamp = { ...this.#stampOf(this.#clock.wallNow()), isAlone: false };
    this.#node.propose(encodeEntry(this.#machine.kind, { type: 'clock', stamp, isRequest }), then);
  }

  #stampOf(time: number): Stamp {
    return { time: Math.floor(time), member: this.#member, isAlone: this.#isAlone };
  }
}
