import { RaftError } from '../errors.ts';
import type { NodeId } from '../raft/types.ts';

/** The peers whose silence is expected, and is therefore not treated as a failure. */
export class Excuses {
  readonly #until = new Map<NodeId, number>();

  set(peer: NodeId, forMs: number, now: number): void {
    if (!(Number.isFinite(forMs) && forMs >= 0))
      throw new RaftError('invalid_argument', `expected 0 or more milliseconds, got ${forMs}`);
    this.#until.set(peer, now + forMs);
  }

  /** The peers that are excused at the time `now`; null if there are none. */
  at(now: number): readonly NodeId[] | null {
    if (this.#until.size === 0) return null;
    for (const [peer, until] of this.#until) if (until <= now) this.#until.delete(peer);
    return this.#until.size === 0 ? null : [...this.#until.keys()];
  }
}
