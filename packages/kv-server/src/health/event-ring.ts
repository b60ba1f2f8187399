import type { NodeEvent } from '@seaworthy/core';

/** So many are remembered, so that whoever looks too late still sees what happened. */
const KEPT = 2_000;
/** They come all the time, or are of no use to people. */
const LEFT_OUT: ReadonlySet<NodeEvent['type']> = new Set<NodeEvent['type']>(['progress', 'ignored']);

/** @internal Something that happened on a node; it can be written as JSON. */
export interface SeenEvent {
  /** Counts from 1 since the node's process began. */
  readonly number: number;
  /** Milliseconds since 1970, by the clock of its machine. */
  readonly at: number;
  readonly event: NodeEvent;
}

/** What happened on this node lately. */
export class EventRing {
  #events: SeenEvent[] = [];
  #count = 0;

  /** Numbers something that happened. */
  next(): number {
    return ++this.#count;
  }

  add(event: NodeEvent, at: number): void {
    if (LEFT_OUT.has(event.type)) return;
    this.#events.push({ number: this.next(), at, event: plain(event) });
    if (this.#events.length >= 2 * KEPT) this.#events = this.#events.slice(-KEPT);
  }

  /** Those after the one of a number, the oldest first. */
  after(number: number): readonly SeenEvent[] {
    return this.#events.slice(-KEPT).filter((seen) => seen.number > number);
  }
}

/** Of an error, JSON would keep nothing. */
function plain(event: NodeEvent): NodeEvent {
  if (!('error' in event)) return event;
  const { name, message } = event.error;
  return { ...event, error: { name, message } };
}
