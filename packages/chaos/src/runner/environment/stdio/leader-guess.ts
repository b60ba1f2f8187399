// Guesses the leader from who sends to whom, since a program for Maelstrom has no status. A leader keeps sending to all
// other nodes, and its followers send only to the leader. The second condition is needed because a candidate that is
// cut off, or any node that gossips, also sends to all other nodes.
import type { MessageRelay } from '../message-relay.ts';

/**
 * Messages that are less than this many nanoseconds apart count as one round, so that a single burst does not make a
 * node look like a follower.
 */
const ROUND_NS = 0.08e9;
/**
 * A node counts as a follower after this many rounds in a row to the same peer. If each node only forwards its own
 * requests, that seldom happens by chance.
 */
const ROUNDS = 10;
/** Longer than the usual time between two heartbeats. */
const SILENCE_NS = 2.5e9;

/** The latest messages of a node, which all went to one peer. */
interface Streak {
  readonly peer: string;
  readonly since: number;
  rounds: number;
  roundAt: number;
}

export class LeaderGuess {
  readonly #nodes: readonly string[];
  readonly #now: () => number;
  readonly #streaks = new Map<string, Streak>();
  /** By sender and receiver: the time of the latest message. */
  readonly #sentAt: ReadonlyMap<string, Map<string, number>>;

  constructor(nodes: readonly string[], now: () => number) {
    this.#nodes = nodes;
    this.#now = now;
    this.#sentAt = new Map(nodes.map((node) => [node, new Map()]));
  }

  /** Records a message between two nodes, even if the message will be lost. */
  add(from: string, to: string, now: number): void {
    if (from === to) return;
    this.#sentAt.get(from)?.set(to, now);
    const streak = this.#streaks.get(from);
    if (streak?.peer !== to || now - streak.roundAt > SILENCE_NS)
      this.#streaks.set(from, { peer: to, since: now, rounds: 1, roundAt: now });
    else if (now - streak.roundAt >= ROUND_NS) [streak.rounds, streak.roundAt] = [streak.rounds + 1, now];
  }

  readonly leadsSince: NonNullable<MessageRelay['leadsSince']> = (node) => {
    const recently = this.#now() - SILENCE_NS;
    const sentAt = this.#sentAt.get(node);
    if (this.#nodes.some((peer) => peer !== node && (sentAt?.get(peer) ?? -Infinity) < recently))
      return undefined;
    const followedSince = [...this.#streaks.values()]
      .filter(({ peer, rounds, roundAt }) => peer === node && rounds >= ROUNDS && roundAt >= recently)
      .map(({ since }) => since)
      .sort((a, b) => a - b);
    // The leadership began when the follower that completed the majority began to follow.
    return followedSince[Math.floor(this.#nodes.length / 2) - 1];
  };
}
