import type { RequestName } from './message.ts';
import type { LogIndex, NodeId } from './types.ts';

/** The origin of a read: this node's own clients, identified by a number, or a follower on behalf of its clients. */
export type Reader =
  | { readonly type: 'local'; readonly id: number }
  | { readonly type: 'follower'; readonly follower: NodeId; readonly name: RequestName };

interface PendingRead {
  readonly reader: Reader;
  readonly round: number;
  readonly index: LogIndex;
}

/**
 * Reads that wait for a majority to confirm that this node is still the leader. The confirmation must come after the
 * read was registered (thesis §6.4). Confirmations are identified by round numbers, which only grow, and never by a
 * value that a caller supplies.
 */
export class Reads {
  #round = 0;
  #pending: PendingRead[] = [];
  /** Reads that came before the leader committed an entry of its own term, and so before it knew the commit index. */
  #early: Reader[] = [];

  /** The newest round. */
  get round(): number {
    return this.#round;
  }

  get hasPending(): boolean {
    return this.#pending.length > 0;
  }

  get hasEarly(): boolean {
    return this.#early.length > 0;
  }

  addEarly(reader: Reader): void {
    this.#early.push(reader);
  }

  takeEarly(): Reader[] {
    const readers = this.#early;
    this.#early = [];
    return readers;
  }

  /** Opens a round, which will confirm all reads that were registered before it. */
  open(): number {
    return ++this.#round;
  }

  /** Registers a read of the state at `index` and opens the round that will confirm it. */
  register(reader: Reader, index: LogIndex): void {
    this.#pending.push({ reader, round: this.open(), index });
  }

  /** Removes and returns the reads that belong to the round `confirmed` or to an earlier round. */
  confirm(confirmed: number): PendingRead[] {
    if ((this.#pending[0]?.round ?? Number.POSITIVE_INFINITY) > confirmed) return [];
    const settled = this.#pending.filter(({ round }) => round <= confirmed);
    this.#pending = this.#pending.slice(settled.length);
    return settled;
  }
}
