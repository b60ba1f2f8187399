// How long a node waits before it stands for election.
//
// The usual wait is the election timeout. Two things change it:
//
// - When the connection to the leader breaks, the leader's process has probably died, so the node waits only two
//   heartbeat intervals. This applies to one attempt only. An election takes two round trips and two syncs, which with
//   a slow network or slow disks is longer than two heartbeat intervals. Further attempts at that pace would interrupt
//   each other forever.
// - The election timeout itself may be too short for the network and the disks. Each term that passes without a leader
//   therefore doubles the wait, up to a limit. Voters count those terms too, because a voter that gives up too early
//   deposes the candidate that it voted for.
//
// A failed pre-vote begins no term, and so does not lengthen the wait. It interrupts no other node, and its late
// answers still count. A cluster that had no majority for an hour thus elects a leader as quickly as a cluster that has
// only just lost its majority.
import type { RaftConfig } from './config.ts';

/** No wait grows beyond this many election timeouts. */
export const MAX_BACKOFF = 8;

/** One election without a winner can be bad luck, so an election counts as slow only once two have failed. */
const SLOW_FROM_TERMS = 3;

export class Patience {
  readonly #config: RaftConfig;
  /** Whether the connection to the leader broke after the leader was last heard. */
  #hasLostLeader = false;
  /** Whether a wait has run out since then. */
  #hasTimedOut = false;
  #termsWithoutLeader = 0;
  #slowElections = 0;

  constructor(config: RaftConfig) {
    this.#config = config;
  }

  /**
   * The number of ticks of silence after which the leader may be considered gone. Leases depend on the full election
   * timeout, so it is never shortened if they are used (thesis §6.4.1).
   */
  get silenceTicks(): number {
    const { electionTicks, heartbeatTicks, leaseMs } = this.#config;
    return this.#hasLostLeader && leaseMs === null
      ? Math.min(2 * heartbeatTicks, electionTicks)
      : electionTicks;
  }

  /** The minimum wait before the next attempt. The election timer adds a random amount of up to the same length. */
  get campaignTicks(): number {
    const { electionTicks } = this.#config;
    if (this.#termsWithoutLeader === 0) return this.#hasTimedOut ? electionTicks : this.silenceTicks;
    return electionTicks * Math.min(2 ** (this.#termsWithoutLeader - 1), MAX_BACKOFF);
  }

  /** How often it took several terms, or a vote longer than the election timeout, to replace a leader. */
  get slowElections(): number {
    return this.#slowElections;
  }

  lostLeader(): void {
    this.#hasLostLeader = true;
  }

  timedOut(): void {
    this.#hasTimedOut = true;
  }

  enteredTerm(): void {
    if (++this.#termsWithoutLeader === SLOW_FROM_TERMS) this.#slowElections++;
  }

  /** This node has become the leader, `voteTicks` after it asked for votes. */
  won(voteTicks: number): void {
    const isCounted = this.#termsWithoutLeader >= SLOW_FROM_TERMS;
    if (voteTicks >= this.#config.electionTicks && !isCounted) this.#slowElections++;
    this.foundLeader();
  }

  foundLeader(): void {
    this.#hasLostLeader = false;
    this.#hasTimedOut = false;
    this.#termsWithoutLeader = 0;
  }
}
