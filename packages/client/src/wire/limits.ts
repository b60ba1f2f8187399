/**
 * A server's limits, which it announces in the {@link Welcome}. All are in bytes, except
 * `inFlight`.
 */
export interface Limits {
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly frameBytes: number;
  /** Requests of one connection that may wait for their answers. */
  readonly inFlight: number;
}

export const DEFAULT_LIMITS: Limits = {
  keyBytes: 65_536,
  // etcd's limit on the size of a request.
  valueBytes: 1_572_864,
  frameBytes: 4_194_304,
  inFlight: 16_384,
};

/**
 * Leases have numbers below 2^53. Those from this number on may stand for longer ids of etcd's clients.
 *
 * @internal
 */
export const FIRST_LONG_LEASE = 2 ** 52;
