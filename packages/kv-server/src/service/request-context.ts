import type { Answer, Reply } from '@seaworthy/client/wire';

import type { OutputGate } from '../admission/output-account.ts';
import type { WhenWritable } from '../admission/semaphore.ts';
import type { ReplyCallback } from '../util/reply-callback.ts';
import type { Caller } from './auth/caller.ts';
import type { WatchCursor } from './watch/history-holds.ts';

/**
 * Describes who sends a request, and how its connection wants the request to be handled. The service keeps the object
 * while the request is open, so the object must not change. A single context can be used for all requests of a
 * connection.
 */
export interface RequestContext {
  /** The client whose rights are checked, or `'trusted'` for the embedding program itself, which may do everything. */
  readonly caller: Caller | 'trusted';
  /** Whether a follower forwards a write to the leader, once, instead of refusing it. Default false. */
  readonly forwardWrites?: boolean;
  /**
   * Whether the client has few requests in flight. The writes of such a client do not wait behind bulk writes. Default
   * true.
   */
  readonly isLightClient?: boolean;
  /**
   * @internal Whether pipelined writes must keep their order, so that a write cannot be overtaken while it waits.
   * Default false.
   */
  readonly isOrdered?: boolean;
  /** @internal Whether pipelined reads must keep their order too. Default false. */
  readonly ordersReads?: boolean;
  /** @internal Whether a transaction may be as wide and deep as the etcd API allows. Default false. */
  readonly isWide?: boolean;
  /**
   * @internal The current size limit for the changes of one revision in a watch, if it is higher than the limit of
   * native clients.
   */
  readonly maxRevisionBytes?: () => number;
  /** @internal The position of a watch that the service may already have accepted before this request. */
  readonly cursor?: WatchCursor | undefined;
  /** Backpressure: delays a query or a watch until the client can take its answer. Default: never delays. */
  readonly whenWritable?: WhenWritable | undefined;
  /** @internal Decides when the answer may be sent. Default: the output account of the caller's connection. */
  readonly gate?: OutputGate | undefined;
  /** @internal Whether a `get` waits for `whenWritable` as a query does. Default false. */
  readonly delaysGets?: boolean;
  /** @internal Whether the client no longer waits for the answer. A query that is still queued is then not run. */
  readonly isCancelled?: (() => boolean) | undefined;
  /** @internal Whether this is a step of a request that the interceptors have allowed already. Default false. */
  readonly isIntercepted?: boolean | undefined;
  /** @internal Set if the API itself retries the request, so that the interceptors see it only once. */
  readonly retried?: RetriedRequest;
  /** @internal Whether the client's conditions held, if the API has wrapped them in a transaction of its own. */
  readonly succeededIn?: ((answer: Answer) => boolean) | undefined;
}

/** @internal The state that is shared by all attempts of one request. */
export interface RetriedRequest {
  /** Set once the interceptors have allowed the request. The API calls it with the reply to the last attempt. */
  report: ReplyCallback | undefined;
}

/** The reply as the interceptors and the audit log see it. */
export function asObserved(reply: Reply, { succeededIn }: Pick<RequestContext, 'succeededIn'>): Reply {
  if (!reply.ok || succeededIn === undefined) return reply;
  return { ok: true, answer: { ...reply.answer, succeeded: succeededIn(reply.answer) } };
}

/** The context of the server's own requests. */
export const TRUSTED: RequestContext = { caller: 'trusted' };

/**
 * The caller of a context. Throws a `TypeError` if there is none, because forgetting the caller in plain JavaScript
 * must not grant every right.
 */
export function requireCaller(context: RequestContext | undefined): Caller | 'trusted' {
  const caller = context?.caller;
  if (caller === 'trusted' || (typeof caller === 'object' && caller !== null)) return caller;
  throw new TypeError("expected context.caller to be a client, or 'trusted' for the program itself");
}
