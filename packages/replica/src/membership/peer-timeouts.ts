/** How long a node waits for other nodes, in milliseconds. */
export interface PeerTimeouts {
  /** The longest round trip that the other values allow for. */
  readonly roundTripMs: number;
  /** The timeout of a request on a new connection, which the peer answers without asking other nodes. */
  readonly requestMs: number;
  /**
   * How long a membership change waits for the previous one, and how long a former leader waits to learn its successor.
   */
  readonly busyMs: number;
  /** How long an invited node waits to be admitted before it answers the invitation. */
  readonly invitationMs: number;
  /** The timeout of a membership change on another node, which sends requests of its own and waits for the commit. */
  readonly changeMs: number;
  /** The timeout of an addition that is forwarded to the leader, which probes the new node and then invites it. */
  readonly additionMs: number;
  /** How long a node that is about to run alone waits for a call from a cluster that counts it as a member. */
  readonly detectionMs: number;
}

/** Half of the default election timeout. */
const MIN_ROUND_TRIP_MS = 250;
/**
 * No real link is slower than this. A longer election timeout is meant to tolerate pauses, and must not delay a start
 * by minutes.
 */
const MAX_ROUND_TRIP_MS = 2_000;
/**
 * One round trip each for TCP, TLS (two in version 1.2), WebSocket, greeting, proof and the request, and one to spare.
 */
const REQUEST_ROUND_TRIPS = 8;
/** Extra time for a busy peer or a lost SYN. */
const SLACK_MS = 1_000;

/**
 * Derives all timeouts between nodes from the election timeout, which is the one setting that operators adjust to their
 * network. An election takes two round trips, so a round trip takes at most half of the election timeout.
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
    // A member redials a missing peer within a second, and needs four more round trips to send its name. Every new
    // single node waits this long before it serves clients, so the default is kept short, and is enough only for a
    // nearby peer.
    detectionMs: 1_200 + 5 * (roundTripMs - MIN_ROUND_TRIP_MS),
  };
}
