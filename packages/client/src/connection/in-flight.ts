import type { Call } from './call.ts';

interface Sent {
  readonly id: number;
  readonly call: Call;
  readonly sentAt: number;
}

const FIRST_SLOTS = 64;

/**
 * A link's unanswered calls by request id, in a ring of slots indexed by the id. A `Map` would
 * leave its old tables behind, with references that young-generation garbage collections cannot
 * free.
 */
export class InFlight {
  /** The length is a power of two, and the array is never more than half full. */
  #slots: (Sent | undefined)[] = emptySlots(FIRST_SLOTS);
  #size = 0;
  #nextId = 0;

  get size(): number {
    return this.#size;
  }

  /** When the oldest unanswered call was sent; undefined if there is none. */
  get oldestSentAt(): number | undefined {
    const times = this.#sent().map(({ sentAt }) => sentAt);
    return times.length === 0 ? undefined : Math.min(...times);
  }

  /** Adds a call, and returns its new, unique id. */
  add(call: Call, sentAt: number): number {
    const id = this.newId();
    this.#slots[this.#slotOf(id)] = { id, call, sentAt };
    this.#size++;
    return id;
  }

  /** An id that no call has. */
  newId(): number {
    if (this.#size * 2 >= this.#slots.length) this.#grow();
    do this.#nextId = (this.#nextId + 1) >>> 0;
    while (this.#slots[this.#slotOf(this.#nextId)] !== undefined);
    return this.#nextId;
  }

  get(id: number): Call | undefined {
    const sent = this.#slots[this.#slotOf(id)];
    return sent?.id === id ? sent.call : undefined;
  }

  /** `id` must belong to a call in flight; see {@link InFlight.get}. */
  sentAt(id: number): number {
    return (this.#slots[this.#slotOf(id)] as Sent).sentAt;
  }

  calls(): Call[] {
    return this.#sent().map(({ call }) => call);
  }

  /** Whether any unanswered call that was sent before `time` satisfies `matches`. */
  hasSentBefore(time: number, matches: (call: Call) => boolean): boolean {
    return this.#slots.some((sent) => sent !== undefined && sent.sentAt < time && matches(sent.call));
  }

  /** The id of a call; undefined if the call was not sent, or has been answered. */
  idOf(call: Call): number | undefined {
    return this.#sent().find((sent) => sent.call === call)?.id;
  }

  /** `id` must belong to a call in flight; see {@link InFlight.get}. */
  delete(id: number): void {
    this.#slots[this.#slotOf(id)] = undefined;
    this.#size--;
  }

  /** Removes all calls and returns them in the order in which they were sent. */
  clear(): Call[] {
    // Ids wrap around at 2^32; their distance from the newest id gives their order.
    const age = ({ id }: Sent): number => (this.#nextId - id) >>> 0;
    const calls = this.#sent()
      .sort((a, b) => age(b) - age(a))
      .map(({ call }) => call);
    this.#slots = emptySlots(FIRST_SLOTS);
    this.#size = 0;
    return calls;
  }

  #slotOf(id: number): number {
    return id & (this.#slots.length - 1);
  }

  #sent(): Sent[] {
    return this.#slots.filter((sent) => sent !== undefined);
  }

  #grow(): void {
    const sent = this.#sent();
    this.#slots = emptySlots(this.#slots.length * 2);
    for (const each of sent) this.#slots[this.#slotOf(each.id)] = each;
  }
}

function emptySlots(count: number): (Sent | undefined)[] {
  return new Array<Sent | undefined>(count).fill(undefined);
}
