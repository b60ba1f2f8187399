// The control frames of the peer protocol.
//
// A `notice` is a request outside Raft that gets no reply. The leader uses notices to send its _commit marks_. These
// say which committed entries each voter is known to have stored, and serve to detect stale copies of a disk.
//
// The greeting's field `control` consists of the limits `pingIntervalMs` and `maxSilentPings`, as in `500/4`. If two
// nodes have the same value, `keepalive` and `redial` replace pings while the nodes have a connection for messages in
// each direction. With the default limits, a node checks its peers twice a second:
//
// - It sends `keepalive` on its outgoing connection if that connection has been unused for 250 ms.
// - If the incoming connection is closed or has been silent for 750 ms, the node pings on both connections. It closes
//   any connection that is still silent 2.5 s after the peer was last heard.
// - If the incoming connection is closed and the peer has not been heard for 2 s, the node sends `redial`. The peer
//   then gives up its own outgoing connection, unless something has arrived on that connection within the last second.
//
// So if a node hears from a peer and gets no `redial`, it knows that both directions work. A ping every 30 s measures
// the round trip.
import type { Cancel, Clock, NodeId } from '@seaworthy/core';

import { buildFrame } from '../codec/frame.ts';
import type { Connection } from '../connection/connection.ts';
import { MAX_TIMER_MS, type TransportLimits } from '../limits.ts';

// These times are multiples of `pingIntervalMs`.
/** A peer sends at least one frame per ping interval, so pings resume after a longer silence. */
const SILENT_INTERVALS = 1.5;
/** A request to redial is ignored if the connection has responded within this time. */
const RESPONSIVE_INTERVALS = 2;

/** The round-trip time is measured once in this many checks. */
const CHECKS_PER_MEASUREMENT = 60;
const EMPTY = new Uint8Array(0);

/** The newest connections for messages between this node and a peer, open or not. */
interface Pair {
  inbound?: Connection;
  outbound?: Connection;
}

/**
 * Detects dead links without pings, using one timer for all peers. Each node sends keepalives on its outbound
 * connection when it is idle, and asks the peer to redial if the inbound connection falls silent. Both connections are
 * therefore known to work as long as frames arrive from the peer and the peer does not ask for a redial. In any other
 * state, each connection sends its own pings.
 */
export class LinkMonitor {
  readonly #clock: Clock;
  readonly #limits: TransportLimits;
  readonly #pairs = new Map<NodeId, Pair>();
  #cancel: Cancel | null = null;
  #checks = 0;

  constructor(clock: Clock, limits: TransportLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  /** Starts monitoring a new connection with a peer that has the same limits for silence. */
  add(peer: NodeId, direction: keyof Pair, connection: Connection): void {
    const pair = this.#pairs.get(peer) ?? {};
    pair[direction] = connection;
    this.#pairs.set(peer, pair);
    // Ping now, because the next check may suspend the pings before any round trip has been measured.
    if (direction === 'outbound') connection.ping();
    if (this.#cancel === null) this.#schedule();
    void connection.ended.then(() => this.#onEnded(peer));
  }

  /**
   * The peer reports that it receives nothing from this node. If the outbound connection has just responded, the report
   * is about an earlier connection.
   */
  onRedial(peer: NodeId): void {
    const outbound = this.#pairs.get(peer)?.outbound;
    if (outbound?.open === true && outbound.silentMs >= RESPONSIVE_INTERVALS * this.#limits.pingIntervalMs)
      outbound.abandon();
  }

  #onEnded(peer: NodeId): void {
    const pair = this.#pairs.get(peer);
    if (pair?.inbound?.open === true || pair?.outbound?.open === true) return this.#check(pair, 0);
    this.#pairs.delete(peer);
    if (this.#pairs.size > 0) return;
    this.#cancel?.();
    this.#cancel = null;
  }

  #schedule(): void {
    // Check once per ping interval. With less frequent checks, waiting for a keepalive would use up the time for which
    // a stall is tolerated.
    const delayMs = Math.min(MAX_TIMER_MS, this.#limits.pingIntervalMs);
    const dueAt = this.#clock.monotonicNow() + delayMs;
    this.#cancel = this.#clock.schedule(delayMs, () => {
      this.#schedule();
      const measures = ++this.#checks % CHECKS_PER_MEASUREMENT === 0;
      for (const pair of this.#pairs.values()) {
        if (measures) pair.outbound?.ping();
        this.#check(pair, this.#clock.monotonicNow() - dueAt);
      }
    });
  }

  /** `pausedMs` is how long this process was paused, which does not count as silence of the peer. */
  #check({ inbound, outbound }: Pair, pausedMs: number): void {
    const { pingIntervalMs, maxSilentPings } = this.#limits;
    const silentMs = inbound === undefined ? Infinity : Math.max(0, inbound.silentMs - pausedMs);
    // When pings resume, half of the tolerated silence must be left for their round trip.
    const canWait = maxSilentPings + 1 >= 2 * (SILENT_INTERVALS + 1);
    const isHeard = inbound?.open === true && silentMs < SILENT_INTERVALS * pingIntervalMs;
    if (canWait && isHeard && outbound?.open === true) {
      inbound.suspendPings();
      outbound.suspendPings();
      if (outbound.unusedMs >= pingIntervalMs / 2) outbound.send(buildFrame('keepalive', EMPTY));
      return;
    }
    inbound?.resumePings(silentMs);
    outbound?.resumePings(silentMs);
    // The peer may not have noticed that its connection has ended. Telling it makes it reconnect sooner.
    const isOverdue = silentMs >= maxSilentPings * pingIntervalMs;
    if (inbound?.open !== true && isOverdue) outbound?.send(buildFrame('redial', EMPTY));
  }
}
