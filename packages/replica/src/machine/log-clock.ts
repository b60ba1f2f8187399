// The rules of a replica's time, which are part of the stored format.
//
// The state holds each member's latest stamp. A new stamp advances the time to the stamp's value in two cases:
//
// - The stamp's member is the only voter.
// - The stamp is at most 60 seconds ahead of the highest stamp of the other members.
//
// Otherwise the time advances only to the highest stamp of the other members. From format 2 on, a clock entry never
// moves the time beyond the stamp of another member. While a member proposes commands, it writes a clock request at
// regular intervals, and the other members answer with their own stamps. A member that holds back its replay sees no
// requests, and so writes an answer twice a second.

/** A single member can move the time at most this far ahead of another member's clock. */
export const MAX_LEAD_MS = 60_000;

/**
 * The maximum number of members whose stamps are kept, so that the stamps of removed members are eventually dropped.
 */
const MAX_MEMBERS = 32;

/** A reading of a member's clock. */
export interface Stamp {
  /** Milliseconds since 1970. */
  readonly time: number;
  /** The checksum of the member's name. */
  readonly member: number;
  /** Whether the member is the only voter, so that no other can confirm its clock. */
  readonly isAlone: boolean;
}

export interface LogClockState {
  readonly time: number;
  readonly stamps: readonly (readonly [member: number, time: number])[];
}

/**
 * The time of the log, which commands see as `context.time`. It never goes back, so a single clock that is years ahead
 * could make it wrong permanently. A stamp therefore advances the time only as far as another member's latest stamp
 * confirms it.
 */
export class LogClock {
  #time: number;
  readonly #stamps: Map<number, number>;

  constructor({ time, stamps }: LogClockState = { time: 0, stamps: [] }) {
    this.#time = time;
    this.#stamps = new Map(stamps);
  }

  get time(): number {
    return this.#time;
  }

  get state(): LogClockState {
    return { time: this.#time, stamps: [...this.#stamps] };
  }

  /** Advances the time to the stamp, provided that the stamp is at most `maxLeadMs` ahead of another member's stamp. */
  advance({ time, member, isAlone }: Stamp, maxLeadMs = MAX_LEAD_MS): void {
    let highest = -Infinity;
    for (const [other, stamp] of this.#stamps) if (other !== member && stamp > highest) highest = stamp;
    // If the other members' stamps are too old to confirm this one, the time advances only to the newest of them.
    this.#time = Math.max(this.#time, isAlone || time <= highest + maxLeadMs ? time : highest);
    // A stored stamp that is far ahead can confirm only the next stamp, and is then reset to the log's time. Otherwise
    // such a stamp from a removed member would remain, and would confirm the next clock that is wrong.
    for (const [other, stamp] of this.#stamps)
      if (stamp > this.#time + MAX_LEAD_MS) this.#stamps.set(other, this.#time);
    this.#stamps.set(member, time);
    if (this.#stamps.size > MAX_MEMBERS) this.#stamps.delete(this.#stamps.keys().next().value as number);
  }
}
