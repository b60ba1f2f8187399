import type { OutputGate } from '../admission/output-account.ts';
import type { WhenWritable } from '../admission/semaphore.ts';
import type { ReplyCallback } from '../util/reply-callback.ts';
import type { Caller } from './auth/caller.ts';
import type { WatchCursor } from './watch/history-holds.ts';

/**
 * Who sends a request, and how its connection wants it handled. The service keeps the object while the request is open, so it must
 * not change; one can serve all requests of a connection.
 */
export interface RequestContext {
  /**
   * The client that access control judges, or `'trusted'` for the embedding program itself, which may do
   * everything.
   */
  readonly caller: Caller | 'trusted';
  /** Whether a follower forwards a write to the leader, once, instead of refusing it. Default false. */
  readonly forwardWrites?: boolean;
  /**
   * Whether the client has few requests in flight, so that its writes do not wait behind bulk writes. Default
   * true.
   */
  readonly isLightClient?: boolean;
  /** @internal Whether pipelined writes keep their order, so that one cannot wait while the next goes ahead. Default false. */
  readonly isOrdered?: boolean;
  /** @internal Whether a transaction may be as wide and deep as the etcd API allows. Default false. */
  readonly isWide?: boolean;
  /** @internal The bytes that one revision may have in a watch now, if that is more than native clients take. */
  readonly maxRevisionBytes?: () => number;
  /** @internal The place of a watch that the service may have accepted before this request. */
  readonly cursor?: WatchCursor | undefined;
  /** Backpressure: delays a query or a watch until the client can take its answer. Default: never delays. */
  readonly whenWritable?: WhenWritable | undefined;
  /** @internal Admits the answer. Default: the account of the caller's connection. */
  readonly gate?: OutputGate | undefined;
  /** @internal Whether a `get` waits for `whenWritable` as a query does. Default false. */
  readonly delaysGets?: boolean;
  /** @internal Whether the client no longer waits for the answer. A query that is still queued is then not run. */
  readonly isCancelled?: (() => boolean) | undefined;
  /** @internal Whether this is a step of a request that the interceptors have allowed already. Default false. */
  readonly isIntercepted?: boolean | undefined;
  /** @internal Set if the API itself retries the request, so that the interceptors see it only once. */
  readonly retried?: RetriedRequest;
}

/** @internal What the attempts of one request share. */
export interface RetriedRequest {
  /** Set once the interceptors have allowed the request. The API passes it the reply that ends the last attempt. */
  report: ReplyCallback | undefined;
}

/** The context of the server's own requests. */
export const TRUSTED: RequestContext = { caller: 'trusted' };

/**
 * The caller of a context. Throws a `TypeError` if there is none: an omission in plain JavaScript must not
 * grant every right.
 */
export function requireCaller(context: RequestContext | undefined): Caller | 'trusted' {
  const caller = context?.caller;
  if (caller === 'trusted' || (typeof caller === 'object' && caller !== null)) return caller;
  throw new TypeError("expected context.caller to be a client, or 'trusted' for the program itself");
}
