import type { Cancel, Clock, NodeId } from '@seaworthy/core';

import { buildFrame } from '../codec/frame.ts';
import type { Connection } from '../connection/connection.ts';
import { MAX_TIMER_MS, type TransportLimits } from '../limits.ts';

// These times are multiples of `pingIntervalMs`.
/** A peer sends something for each of its checks, so a longer silence calls for pings. */
const SILENT_INTERVALS = 1.5;
/** A connection that has responded within this time ignores a request to redial. */
const RESPONSIVE_INTERVALS = 2;

/** Round trips are measured at every so many checks. */
const CHECKS_PER_MEASUREMENT = 60;
const EMPTY = new Uint8Array(0);

/** The newest connections for messages between this node and a peer, open or not. */
interface Pair {
  inbound?: Connection;
  outbound?: Connection;
}

/**
 * Finds dead links without pings, and with one timer for all peers. Each node keeps its outbound connection from
 * falling silent, and asks the peer to redial if the inbound connection falls silent. So as long as frames arrive from
 * a peer and it does not ask for a redial, both connections work. In any other state, each connection sends its own
 * pings.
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

  /** Takes a new connection with a peer that knows control frames. */
  add(peer: NodeId, direction: keyof Pair, connection: Connection): void {
    const pair = this.#pairs.get(peer) ?? {};
    pair[direction] = connection;
    this.#pairs.set(peer, pair);
    // The next check may suspend the pings before any round trip was measured.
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
    // With rarer checks, the wait for a keepalive would use up the time for which a stall is tolerated.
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
    // A peer that learns that its connection has ended reconnects sooner.
    const isOverdue = silentMs >= maxSilentPings * pingIntervalMs;
    if (inbound?.open !== true && isOverdue) outbound?.send(buildFrame('redial', EMPTY));
  }
}
