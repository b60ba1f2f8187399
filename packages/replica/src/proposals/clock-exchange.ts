import type { Clock } from '@seaworthy/core';

import { checksumOf } from '../machine/checksum.ts';
import { encodeEntry } from '../machine/entries.ts';
import { MAX_LEAD_MS, type Stamp } from '../machine/log-clock.ts';
import type { ReplicatedMachine } from '../machine/replicated-machine.ts';
import type { CallNode } from './types.ts';

/**
 * While a member is proposing commands, it asks for the other members' clocks at this interval. Its commands do not
 * wait for the answers.
 */
const REFRESH_MS = MAX_LEAD_MS / 2;
/** If the last reading of the other members' clocks is older than this, commands wait for a new reading. */
const VALID_MS = MAX_LEAD_MS * 0.75;
/**
 * A member does not use its wall clock if that clock differs from the other members' clocks by more than this. A clock
 * that is ahead by less than this is used, and can make the log's time stand still for up to this long afterwards.
 */
const TOLERANCE_MS = 1_000;
/**
 * A request that is in the log but unanswered is repeated after this long, up to `MAX_REQUESTS` times. After that,
 * commands proceed without an answer.
 */
const REPEAT_MS = 250;
const MAX_REQUESTS = 8;

/**
 * Provides the time stamps for this member's commands, and gets another member to confirm the time through the log, as
 * `LogClock` requires. While there are no commands, nothing is exchanged.
 */
export class ClockExchange {
  readonly #node: CallNode;
  readonly #machine: ReplicatedMachine;
  readonly #clock: Clock;
  readonly #member: number;
  readonly #onConfirmed: () => void;
  /** The last index of the log at the start. Requests up to this index are being replayed, and need no answer. */
  readonly #lastAtStart: number;
  /**
   * The highest clock among the other members, minus the local monotonic time. It is Infinity if no other clock is
   * known.
   */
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

  /** Returns the stamp for commands that are sent now, or null if they must wait. */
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
    // This clock is ahead of the other member's clock, and either of them may be wrong. Wait briefly for a third member
    // to answer.
    return now < this.#nextRequestAt && this.#leastOffsets.size < 2 ? null : this.#stampOf(others);
  }

  /**
   * Writes a reading of this member's clock without a request. A member that holds back the log cannot see the requests
   * in it.
   */
  offer(): void {
    this.#propose(false, () => undefined);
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
      // If the first answer came from a clock that is behind, a later answer corrects it. The later answer may be a
      // reply to another member's request.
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
