import type { Link } from '../../environment.ts';

/**
 * What happens to the packets of a link. If several shapes apply to one link, their delays add up, their losses are
 * independent, and the lowest rate applies.
 */
export interface LinkShape {
  readonly delayMs?: number;
  /** Each packet's delay differs from `delayMs` by up to this much, evenly spread, so packets overtake each other. */
  readonly jitterMs?: number;
  /** The probability that a packet is dropped, from 0 to 1. */
  readonly loss?: number;
  readonly bitsPerSecond?: number;
  /**
   * @internal The probability that a message arrives a second time. If this is set, the delay applies only to the
   * duplicate.
   */
  readonly duplication?: number;
}

/** The nodes' own packets on the links of a shape, since it was added. */
export interface ShapedTraffic {
  /**
   * The mechanism that delays and throttles packets in this environment. Undefined for a shape that only drops packets.
   */
  readonly method: 'netem' | 'delay line' | undefined;
  /** The packets that reached the receiver's packet filter, and their bytes. */
  readonly packets: number;
  readonly bytes: number;
  /** Packets that were dropped at random. */
  readonly dropped: number;
  /** @internal */
  readonly duplicated?: number;
  /** Packets that were held back. */
  readonly delayed: number;
  /**
   * The total time for which packets were held back. The delay line measures this time. For netem, it is computed from
   * the configured delay.
   */
  readonly delayedMs: number;
  /** How often a packet had to wait because of the rate limit. */
  readonly throttled: number;
  /** Packets that were dropped because a queue was full. */
  readonly overflowed: number;
}

/** Delays, drops and throttles the IPv4 packets between nodes. Shapes are independent of each other and of cuts. */
export interface TrafficControl {
  /** Why this shape cannot be applied here; undefined if it can. */
  unsupported(shape: LinkShape): Promise<string | undefined>;
  /** Applies a shape to links until it is removed. It replaces an earlier shape with the same `id`. */
  shape(id: string, links: readonly Link[], shape: LinkShape): Promise<void>;
  measure(id: string): Promise<ShapedTraffic>;
  /** Does nothing for an unknown `id`. */
  unshape(id: string): Promise<void>;
}
