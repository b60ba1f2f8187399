import type { Clock } from '../ports/clock.ts';
import type { Transport } from '../ports/transport.ts';
import type { Message } from '../raft/message.ts';
import type { Distance } from '../raft/progress.ts';
import type { NodeId } from '../raft/types.ts';

/** Round trips between the zones of one region take less than this, and those between regions take more. */
const FAR_FROM_MS = 5;
/** A follower is far after this many slow round trips in a row. A busy process can make a few of them slow. */
const SLOW_ROUND_TRIPS = 5;

interface Timing {
  /** The round of the newest heartbeat. */
  round: number;
  /** The heartbeat whose answer is awaited. */
  timed: { readonly round: number; readonly sinceMs: number } | null;
  /** The number of slow round trips since the last quick one; null before the first round trip. */
  slow: number | null;
}

/**
 * Tells a leader which followers are distant, by timing their answers to its heartbeats. These answers wait for no
 * disk. Only the first heartbeat of a round is timed, so a lost or late message can make a follower seem further away
 * for a moment, but never nearer.
 */
export class Distances {
  readonly #clock: Clock;
  readonly #transport: Transport;
  readonly #timings = new Map<NodeId, Timing>();

  constructor(clock: Clock, transport: Transport) {
    this.#clock = clock;
    this.#transport = transport;
  }

  sent(to: NodeId, message: Message): void {
    if (message.type !== 'heartbeat-request') return;
    const timing = this.#timings.get(to) ?? { round: -1, timed: null, slow: null };
    this.#timings.set(to, timing);
    if (message.round <= timing.round) return;
    timing.round = message.round;
    timing.timed ??= { round: message.round, sinceMs: this.#clock.monotonicNow() };
  }

  received(from: NodeId, message: Message): void {
    if (message.type !== 'heartbeat-response') return;
    const timing = this.#timings.get(from);
    if (!timing?.timed || message.round < timing.timed.round) return;
    const isSlow = this.#clock.monotonicNow() - timing.timed.sinceMs >= FAR_FROM_MS;
    timing.slow = isSlow ? (timing.slow ?? 0) + 1 : 0;
    timing.timed = null;
  }

  /** Call when the node's role or term changes, because each leader numbers its rounds from the beginning. */
  reset(): void {
    this.#timings.clear();
  }

  /**
   * The distance of each of a leader's `peers`. Undefined unless all of them know early commits, since these also change
   * the index for which the reads of any member wait.
   */
  of(peers: readonly { readonly id: NodeId }[]): ReadonlyMap<NodeId, Distance> | undefined {
    if (
      peers.length === 0 ||
      !peers.every(({ id }) => this.#transport.canSend?.(id, 'early-commit') === true)
    )
      return undefined;
    const distances = new Map(peers.map(({ id }) => [id, distanceOf(this.#timings.get(id)?.slow ?? null)]));
    for (const peer of this.#timings.keys()) if (!distances.has(peer)) this.#timings.delete(peer);
    return distances;
  }
}

function distanceOf(slow: number | null): Distance {
  if (slow === 0) return 'near';
  return slow !== null && slow >= SLOW_ROUND_TRIPS ? 'far' : 'unsure';
}
