import type { Interception } from './interception.ts';
import type { CallOptions, GetOptions } from '../options.ts';
import type { ClientClock, ClientRandom } from '../system/ports.ts';
import {
  encodeTransaction,
  toTransaction,
  type Answer,
  type Encoding,
  type PlainTransaction,
} from '../wire/index.ts';
import { keyBytes, valueBytes, type Bytes } from './bytes.ts';
import { checkPlan } from './validate.ts';

/** A running watch. */
export interface WatchHandle {
  /** Resolves when the watch has been stopped. */
  readonly promise: Promise<unknown>;
  /** Whether the watch's connection is busy with a long message, which may be the watch's next page. */
  readonly isTransferring?: boolean;
  readonly isPaused?: boolean;
  /** Backpressure. Pages that are on their way still arrive. A watch that cannot be paused is stopped. */
  setPaused?(isPaused: boolean): void;
  /** Tells the server that the reader of a paused watch is still making progress. */
  renewPause?(): void;
  stop(): void;
}

export interface RequestOptions extends CallOptions {
  /**
   * Whether the request belongs to work that outlasts the call that began it. Such a request records no span, because
   * it inherits the caller's context, and would add to the caller's trace for ever.
   */
  readonly isBackground?: boolean;
}

/** The client's primitives on which ranges, transactions, watches, leases and locks are built. */
export interface Backend {
  readonly transact: (body: Uint8Array, options: RequestOptions) => Promise<Answer>;
  /**
   * Like `transact`, but for renewing a lease. The request does not wait behind long messages, and may take effect
   * twice.
   */
  readonly renew: (body: Uint8Array, options: RequestOptions) => Promise<Answer>;
  readonly query: (body: Uint8Array, options: GetOptions & RequestOptions) => Promise<Answer>;
  /**
   * Begins a watch at revision `since`, on any server. `onPage` receives changes until the watch is
   * stopped, or fails.
   */
  readonly watch: (
    body: Uint8Array,
    since: number,
    onPage: (answer: Answer) => void,
    options: Pick<CallOptions, 'signal'>,
  ) => WatchHandle;
  /** Sends a watch that ends with its first answer, to learn whether the server accepts it. */
  readonly tryWatch: (body: Uint8Array, options: CallOptions) => Promise<unknown>;
  /** Absent if the client has no interceptors. */
  readonly interception?: Interception | undefined;
  /** Whether the client records a span for each call. */
  readonly isTraced?: boolean;
  readonly timeoutMs: number;
  /** How many times `timeoutMs` restarts if it expires while the client is transferring. */
  readonly extensions: number;
  /** Whether a connection of the client is busy with a message that is large relative to its bandwidth. */
  readonly isTransferring: () => boolean;
  readonly clock: ClientClock;
  readonly random: ClientRandom;
  /** Aborted when the client is closed. */
  readonly end: AbortSignal;
  /**
   * Returns a signal that is aborted with `cluster_changed` when the client leaves its current
   * cluster.
   */
  readonly cluster: () => AbortSignal;
}

/** A backend that marks its queries and transactions as background work. */
export function inBackground(backend: Backend): Backend {
  return {
    ...backend,
    transact: (body, options) => backend.transact(body, { ...options, isBackground: true }),
    query: (body, options) => backend.query(body, { ...options, isBackground: true }),
  };
}

export type TransactionPlan = PlainTransaction<Bytes>;

/** Encodes keys by putting `scope` before them. */
export function encodingOf(scope: Uint8Array): Encoding<Bytes> {
  return {
    scope,
    value: valueBytes,
    key: (key) => {
      const bytes = key === '' || (key instanceof Uint8Array && key.length === 0) ? NOTHING : keyBytes(key);
      if (scope.length === 0) return bytes;
      const scoped = new Uint8Array(scope.length + bytes.length);
      scoped.set(scope);
      scoped.set(bytes, scope.length);
      return scoped;
    },
  };
}

export function bodyOf(plan: TransactionPlan, encoding: Encoding<Bytes>): Uint8Array {
  checkPlan(plan);
  return encodeTransaction(toTransaction(plan, encoding));
}

const NOTHING = new Uint8Array(0);
