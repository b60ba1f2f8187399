import type { AppendRequest, Clock, Message } from '@seaworthy/core';

import { encodeMessages } from '../codec/frame.ts';

/** Smaller frames are not cached, because encoding them again costs less than scheduling their removal. */
const SHARED_FROM_BYTES = 4_096;

/** Encodes a frame only once if it is sent to several peers in the same turn, as new entries are. */
export class SharedFrames {
  readonly #clock: Clock;
  #last: { readonly messages: readonly Message[]; readonly frame: Uint8Array } | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The frame of these messages. The caller must not change it. */
  encode(messages: readonly Message[]): Uint8Array {
    if (this.#last !== null && areAlike(messages, this.#last.messages)) return this.#last.frame;
    const frame = encodeMessages(messages);
    if (frame.byteLength < SHARED_FROM_BYTES) return frame;
    // Drop the frame after this turn, since it would only hold memory.
    if (this.#last === null) this.#clock.defer(() => (this.#last = null));
    this.#last = { messages, frame };
    return frame;
  }
}

function areAlike(some: readonly Message[], others: readonly Message[]): boolean {
  return some.length === others.length && some.every((message, place) => isAlike(message, others[place]));
}

/** Only messages with entries are compared, since all other messages are quick to encode. */
function isAlike(a: Message, b: Message | undefined): boolean {
  return a.type === 'append-request' && b?.type === 'append-request' && haveSameEntries(a, b);
}

function haveSameEntries(a: AppendRequest, b: AppendRequest): boolean {
  return (
    a.term === b.term &&
    a.previous.index === b.previous.index &&
    a.previous.term === b.previous.term &&
    a.commit === b.commit &&
    a.round === b.round &&
    a.entries.length === b.entries.length &&
    a.entries.every((entry, place) => entry === b.entries[place])
  );
}
