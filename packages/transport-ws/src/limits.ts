import { TransportError } from './errors.ts';

/** Limits on memory and waiting times. Sizes are in bytes, and times in milliseconds. */
export interface TransportLimits {
  /**
   * The maximum size of a frame that is sent or accepted. A message that does not fit is dropped with a warning. All
   * nodes need the same value.
   */
  readonly maxFrameBytes: number;
  /** Messages to a peer are dropped while more than this many bytes are queued on its connection. */
  readonly maxQueueBytes: number;
  /** The maximum size of a handshake frame or a snapshot offer. */
  readonly maxHeaderBytes: number;
  /** The largest question, and the largest answer. */
  readonly maxQuestionBytes: number;
  /** The maximum size of a snapshot chunk that is sent. Larger chunks from the source are split. */
  readonly snapshotChunkBytes: number;
  /** How many bytes of a snapshot a receiver buffers ahead of what its handler has read. */
  readonly snapshotWindowBytes: number;
  /** The time limit for connecting, TLS and the handshake together. */
  readonly handshakeTimeoutMs: number;
  /** The side that dialled sends a ping this often, unless the peer's own frames show that the connection works. */
  readonly pingIntervalMs: number;
  /** A connection is abandoned if nothing at all has arrived for this many ping intervals after a ping was due. */
  readonly maxSilentPings: number;
  /** The first pause before dialling again. It doubles up to `maxBackoffMs`, and half of it is random. */
  readonly minBackoffMs: number;
  readonly maxBackoffMs: number;
  /** `onUnreachable` is called at most once per peer in this time. */
  readonly unreachableIntervalMs: number;
  /** A connection that has not finished closing after this time is terminated. */
  readonly closeTimeoutMs: number;
  /**
   * The limit on accepted connections that have not completed the handshake, and, separately, on unanswered questions.
   */
  readonly maxPendingConnections: number;
}

export const DEFAULT_TRANSPORT_LIMITS: TransportLimits = {
  maxFrameBytes: 16 * 1024 * 1024,
  maxQueueBytes: 16 * 1024 * 1024,
  maxHeaderBytes: 16 * 1024,
  maxQuestionBytes: 256 * 1024,
  snapshotChunkBytes: 128 * 1024,
  snapshotWindowBytes: 1024 * 1024,
  handshakeTimeoutMs: 2_000,
  pingIntervalMs: 500,
  maxSilentPings: 4,
  minBackoffMs: 25,
  maxBackoffMs: 1_000,
  unreachableIntervalMs: 200,
  closeTimeoutMs: 500,
  maxPendingConnections: 64,
};

/** The largest snapshot chunk that any node accepts. */
export const MAX_SNAPSHOT_CHUNK_BYTES: number = 1024 * 1024;

/** The longest delay of a Node.js timer. A timer with a longer delay fires after one millisecond. */
export const MAX_TIMER_MS: number = 2 ** 31 - 1;

/** Fills in the defaults and checks the rest. Fails with `invalid_argument`. */
export function resolveLimits(given: Partial<TransportLimits>): TransportLimits {
  const limits = { ...DEFAULT_TRANSPORT_LIMITS, ...given };
  for (const [name, value] of Object.entries(limits)) {
    if (!(name in DEFAULT_TRANSPORT_LIMITS)) throw invalid(`unknown limit "${name}"`);
    if (typeof value !== 'number' || !(value > 0) || !Number.isFinite(value))
      throw invalid(`limit "${name}": expected a number above 0, got ${String(value)}`);
    if (name.endsWith('Ms') && value > MAX_TIMER_MS)
      throw invalid(`limit "${name}": expected at most ${MAX_TIMER_MS} milliseconds, got ${value}`);
  }
  if (limits.maxQueueBytes < limits.maxFrameBytes)
    throw invalid('expected maxQueueBytes to be at least maxFrameBytes');
  if (limits.snapshotChunkBytes > MAX_SNAPSHOT_CHUNK_BYTES)
    throw invalid(`expected snapshotChunkBytes to be at most ${MAX_SNAPSHOT_CHUNK_BYTES}`);
  if (limits.maxBackoffMs < limits.minBackoffMs)
    throw invalid('expected maxBackoffMs to be at least minBackoffMs');
  return limits;
}

function invalid(message: string): TransportError {
  return new TransportError('invalid_argument', message);
}
