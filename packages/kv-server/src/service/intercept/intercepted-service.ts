import { decodeCommand, WireError, type ErrorReply, type Request } from '@seaworthy/client/wire';
import { owned } from '@seaworthy/core/internal';

import type { ReplyCallback } from '../../util/reply-callback.ts';
import type { Caller } from '../auth/caller.ts';
import { NO_ANSWER } from '../auth/privileges.ts';
import { DEFAULT_MAX_IN_FLIGHT, KvService } from '../kv-service.ts';
import { CLIENT_GONE, refusal } from '../refusals.ts';
import { requireCaller, type RequestContext } from '../request-context.ts';
import type { KvServiceOptions } from '../service-options.ts';
import type { WatchCursor } from '../watch/history-holds.ts';
import type { OnChanges, OpenWatch } from '../watch/watches.ts';
import { Interception, type Intercepted, type InterceptionOptions } from './interception.ts';
import type { ServerOperation } from './interceptor.ts';
import { operationsOf } from './operations.ts';
import { WriteOrder, type Turn } from './write-order.ts';

/** The description of a command that the interceptors see. */
interface Shown extends Omit<Intercepted, 'proceed' | 'stop'> {
  readonly isWrite: boolean;
}

const READS: ReadonlySet<Request['op']> = new Set<Request['op']>(['get', 'query', 'watch']);

/**
 * Creates the service of a server. Without interceptors, this is the plain `KvService`, which avoids the decoding and
 * allocation that interceptors need.
 */
export function createService(given: KvServiceOptions & InterceptionOptions): KvService {
  const { interceptors, onWarning: _onWarning, ...options } = given;
  return interceptors.length === 0 ? new KvService(options) : new InterceptedService(options, given);
}

/** A service that runs the interceptors before the two methods through which every API reaches the store. */
class InterceptedService extends KvService {
  readonly #options: KvServiceOptions;
  readonly #interception: Interception;
  /** The order of the writes of each connection. */
  readonly #orders = new WeakMap<object, WriteOrder>();
  /**
   * The watches that the interceptors have allowed. A watch that is served by polls is shown to them only at its
   * first poll.
   */
  readonly #begunWatches = new WeakSet<WatchCursor>();
  /** Requests that wait for their interceptors or for their turn. */
  #waiting = 0;

  constructor(options: KvServiceOptions, interception: InterceptionOptions) {
    super(options);
    this.#options = options;
    this.#interception = new Interception(interception, this.privileges, (why) => this.refused(why));
    this.privileges.interception = this.#interception;
  }

  override get inFlight(): number {
    return super.inFlight + this.#waiting;
  }

  override execute(encoded: Uint8Array, respond: ReplyCallback, context: RequestContext): void {
    const shown = this.#show(encoded, context);
    if (shown === null) return super.execute(encoded, respond, context);
    if ('code' in shown) return this.#refuse(shown, encoded, respond, context);
    this.#waiting++;
    if (!shown.isWrite || context.isOrdered !== true)
      return this.#intercept(shown, encoded, respond, context);
    this.#orderOf(shown.caller).enter((turn) => this.#intercept(shown, encoded, respond, context, turn));
  }

  override openWatch(given: Uint8Array, onChanges: OnChanges, context: RequestContext): OpenWatch | null {
    const encoded = owned(given);
    const shown = this.#show(encoded, context);
    if (shown === null) return super.openWatch(encoded, onChanges, context);
    const refuse = (why: ErrorReply): void =>
      this.#refuse(why, encoded, (reply) => onChanges(reply, false), context);
    if ('code' in shown) {
      refuse(shown);
      return null;
    }
    let open: OpenWatch | null = null;
    let isEnded = false;
    this.#waiting++;
    this.#interception.run({
      ...shown,
      proceed: (report) => {
        this.#waiting--;
        // Only the first report counts. If the watch is refused at its start, that refusal therefore takes precedence
        // over the success that is reported below.
        const follow: OnChanges = (reply, hasMore) => {
          if (!reply.ok) report(reply);
          onChanges(reply, hasMore);
        };
        open = super.openWatch(encoded, follow, context);
        report({ ok: true, answer: NO_ANSWER });
        if (isEnded) open?.end();
      },
      stop: (why) => {
        this.#waiting--;
        refuse(this.refused(why));
      },
    });
    return {
      end: () => {
        isEnded = true;
        open?.end();
      },
      setPaused: (isPaused) => open?.setPaused?.(isPaused),
      get told(): number | null {
        return open?.told ?? null;
      },
    };
  }

  override refuseNew(): void {
    super.refuseNew();
    this.#interception.stop();
  }

  /**
   * Describes a command for the interceptors. Returns null if the command bypasses them. Returns a refusal, and counts
   * it, if the command is rejected before it can reach them.
   */
  #show(encoded: Uint8Array, context: RequestContext): Shown | ErrorReply | null {
    const caller = requireCaller(context);
    const { isIntercepted = false, retried, cursor, isWide = false, forwardWrites = false } = context;
    const hasPassed =
      isIntercepted ||
      retried?.report !== undefined ||
      (cursor !== undefined && this.#begunWatches.has(cursor));
    if (caller === 'trusted' || hasPassed || this.#isClosed) return null;
    let request: Request;
    let operations: ServerOperation[];
    try {
      ({ request } = decodeCommand(encoded, this.limits));
      operations = operationsOf(request, this.limits, isWide);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      return this.refused(refusal(error.code, error.message));
    }
    const [first] = operations;
    if (first === undefined) return null;
    const isWrite = !READS.has(request.op);
    const isLocal = request.op === 'watch' || ('serializable' in request && request.serializable);
    const name = operations.length === 1 ? first.name : 'transaction';
    // If a follower redirects the client to the leader, the leader's interceptors will see the request, so this node's
    // interceptors do not.
    const why = isWrite ? this.refuseUnread(0, 0, forwardWrites) : null;
    return why ?? { name, operations, caller, isLocal, isWrite };
  }

  /** Whether the plain service refuses every request at once. */
  get #isClosed(): boolean {
    const { maxInFlight = DEFAULT_MAX_IN_FLIGHT } = this.#options;
    return !this.hasRecovered || this.stopping || this.inFlight >= maxInFlight;
  }

  #intercept(
    shown: Shown,
    encoded: Uint8Array,
    respond: ReplyCallback,
    context: RequestContext,
    turn?: Turn,
  ): void {
    const { retried, cursor, isCancelled } = context;
    const submit = (report: ReplyCallback, done?: () => void): void => {
      this.#waiting--;
      if (cursor !== undefined) this.#begunWatches.add(cursor);
      if (retried !== undefined) retried.report = report;
      const answer: ReplyCallback = (reply) => {
        if (retried === undefined) report(reply);
        done?.();
        respond(reply);
      };
      // A request that has not begun by the client's deadline is not carried out.
      if (turn === undefined && isCancelled?.() === true) answer({ ok: false, refusal: CLIENT_GONE });
      else super.execute(encoded, answer, context);
    };
    this.#interception.run({
      ...shown,
      proceed: (report) => (turn === undefined ? submit(report) : turn.take((done) => submit(report, done))),
      stop: (why) => {
        turn?.leave();
        const end = (isApplied: boolean): void => {
          this.#waiting--;
          // If the write was already applied, executing it again only repeats the session's first answer, and writes
          // nothing.
          if (isApplied) super.execute(encoded, respond, context);
          else this.#refuse(this.refused(why), encoded, respond, context);
        };
        const mayBeRetry = why.code === 'refused' && shown.isWrite && retried === undefined;
        if (mayBeRetry) this.#findOutIfApplied(encoded, end);
        else end(false);
      },
    });
  }

  /**
   * Finds out whether an earlier attempt of this write was applied. A refusal tells the client that nothing was done.
   * That would be false for a retry whose first attempt was allowed, on this node or another.
   */
  #findOutIfApplied(encoded: Uint8Array, done: (isApplied: boolean) => void): void {
    const { session, sequence } = decodeCommand(encoded);
    if (session === 0) return done(false);
    const look = (): void => done(this.#options.stateMachine.hasAnswered(session, sequence));
    void this.privileges.catchUp().then(look, look);
  }

  #orderOf(caller: Caller): WriteOrder {
    // Identify the connection by its credit. A connection creates a new caller object for a login or a trace, but keeps
    // the same credit.
    const connection = caller.credit ?? caller;
    let order = this.#orders.get(connection);
    if (order === undefined)
      this.#orders.set(
        connection,
        (order = new WriteOrder(this.#options.clock, (hand) => this.together(hand))),
      );
    return order;
  }

  #refuse(why: ErrorReply, encoded: Uint8Array, respond: ReplyCallback, { caller }: RequestContext): void {
    const audited = caller === 'trusted' ? respond : this.privileges.audit?.follow(caller, encoded, respond);
    (audited ?? respond)({ ok: false, refusal: why });
  }
}
