/** How long a node waits for other nodes, in milliseconds. */
export interface PeerTimeouts {
  /** The longest round trip that the other values allow for. */
  readonly roundTripMs: number;
  /** For a request that the peer answers by itself, on a new connection. */
  readonly requestMs: number;
  /** For a membership change to end before the next one is refused, and for a successor to announce itself. */
  readonly busyMs: number;
  /** For an invited node to be admitted. */
  readonly invitationMs: number;
  /** For a membership change on another node, which itself sends requests and waits for the commit. */
  readonly changeMs: number;
  /** For an addition on the leader, which probes the new node and then invites it. */
  readonly additionMs: number;
  /** For a call from a member that misses this node. */
  readonly detectionMs: number;
}

/** Half of the default election timeout. */
const MIN_ROUND_TRIP_MS = 250;
/** No link is slower. A longer election timeout is meant for pauses, and must not delay a start by minutes. */
const MAX_ROUND_TRIP_MS = 2_000;
/** TCP, TLS (two in version 1.2), WebSocket, greeting, proof and the request itself, and one to spare. */
const REQUEST_ROUND_TRIPS = 8;
/** For a peer that is busy, or a lost SYN. */
const SLACK_MS = 1_000;

/**
 * Derives all timeouts between nodes from the election timeout, the one setting that operators adjust to their
 * network. An election takes two round trips, so a round trip is at most half of it.
 */
export function peerTimeoutsFor(electionTimeoutMs = 0): PeerTimeouts {
  const roundTripMs = Math.min(
    Math.max(Math.ceil(electionTimeoutMs / 2), MIN_ROUND_TRIP_MS),
    MAX_ROUND_TRIP_MS,
  );
  const requestMs = REQUEST_ROUND_TRIPS * roundTripMs + SLACK_MS;
  return {
    roundTripMs,
    requestMs,
    busyMs: requestMs + 2 * SLACK_MS,
    invitationMs: 4 * requestMs,
    changeMs: 5 * requestMs,
    additionMs: 7 * requestMs,
    // Members redial within a second, and have named themselves after four round trips. Every new single node waits
    // this long, so the default allows only for a near peer.
    detectionMs: 1_200 + 5 * (roundTripMs - MIN_ROUND_TRIP_MS),
  };
}
