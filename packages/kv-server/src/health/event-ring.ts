import type { NodeEvent } from '@seaworthy/core';

/** The number of events that are kept, so that a viewer that connects late still sees what happened. */
const KEPT = 2_000;
/** Event types that are too frequent, or of no use to operators. */
const LEFT_OUT: ReadonlySet<NodeEvent['type']> = new Set<NodeEvent['type']>(['progress', 'ignored']);

/** @internal Something that happened on a node; it can be written as JSON. */
export interface SeenEvent {
  /** The event's sequence number. Numbering starts at 1 when the node's process starts. */
  readonly number: number;
  /** Milliseconds since 1970, by the clock of the node's machine. */
  readonly at: number;
  readonly event: NodeEvent;
}

/** A bounded buffer of this node's recent events. */
export class EventRing {
  #events: SeenEvent[] = [];
  #count = 0;

  /** The next sequence number, shared by events and messages. */
  next(): number {
    return ++this.#count;
  }

  add(event: NodeEvent, at: number): void {
    if (LEFT_OUT.has(event.type)) return;
    this.#events.push({ number: this.next(), at, event: plain(event) });
    if (this.#events.length >= 2 * KEPT) this.#events = this.#events.slice(-KEPT);
  }

  /** The events after a sequence number, oldest first. */
  after(number: number): readonly SeenEvent[] {
    return this.#events.slice(-KEPT).filter((seen) => seen.number > number);
  }
}

/**
 * Makes an event safe to serialize: if it has an error, copies the error's name and message, which JSON would otherwise
 * drop.
 */
function plain(event: NodeEvent): NodeEvent {
  if (!('error' in event)) return event;
  const { name, message } = event.error;
  return { ...event, error: { name, message } };
}
