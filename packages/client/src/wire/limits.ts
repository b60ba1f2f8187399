/**
 * A server's limits, which it announces in the {@link Welcome}. All are in bytes, except
 * `inFlight`.
 */
export interface Limits {
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly frameBytes: number;
  /** The maximum number of unanswered requests on one connection. */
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
 * Lease numbers are below 2^53. The numbers from this one upwards may represent the longer lease ids of etcd's clients.
 *
 * @internal
 */
export const FIRST_LONG_LEASE = 2 ** 52;
