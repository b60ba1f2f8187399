import { decodeCommand, type ErrorReply } from '@seaworthy/client/wire';
import { owned } from '@seaworthy/core/internal';

import type { ReplyCallback } from '../../util/reply-callback.ts';
import type { Caller } from '../auth/caller.ts';
import { NO_ANSWER } from '../auth/privileges.ts';
import { DEFAULT_MAX_IN_FLIGHT, KvService } from '../kv-service.ts';
import { CLIENT_GONE, UNDECIDED } from '../refusals.ts';
import { asObserved, requireCaller, type RequestContext } from '../request-context.ts';
import type { KvServiceOptions } from '../service-options.ts';
import type { WatchCursor } from '../watch/history-holds.ts';
import type { OnChanges, OpenWatch } from '../watch/watches.ts';
import { describeCommand } from './description.ts';
import { Interception, type Intercepted, type InterceptionOptions } from './interception.ts';
import { RequestOrder, type Turn } from './request-order.ts';

/** A command that has been admitted to the interceptors. */
interface Shown extends Pick<Intercepted, 'description' | 'caller'> {
  /** Ends the wait of the command, when it begins or is refused. */
  readonly leave: () => void;
}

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
  /** The order of the requests of each connection. */
  readonly #orders = new WeakMap<object, RequestOrder>();
  /**
   * The watches that the interceptors have allowed. A watch that is served by polls is shown to them only at its
   * first poll.
   */
  readonly #begunWatches = new WeakSet<WatchCursor>();

  constructor(options: KvServiceOptions, interception: InterceptionOptions) {
    super(options);
    this.#options = options;
    this.#interception = new Interception({ ...options, ...interception }, this);
    this.privileges.interception = this.#interception;
  }

  override get inFlight(): number {
    return super.inFlight + this.#interception.waiting;
  }

  override execute(given: Uint8Array, respond: ReplyCallback, context: RequestContext): void {
    // A request that waits must not keep the rest of its frame.
    const encoded = this.#bypasses(context) ? given : owned(given);
    const shown = this.#show(encoded, context);
    if (shown === null) return super.execute(encoded, respond, context);
    if ('code' in shown) return this.#refuse(shown, encoded, respond, context);
    const isOrdered = shown.description.isWrite ? context.isOrdered : context.ordersReads;
    if (isOrdered !== true) return this.#intercept(shown, encoded, respond, context);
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
    this.#interception.run({
      ...shown,
      proceed: (report) => {
        shown.leave();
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
        shown.leave();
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
    if (caller === 'trusted' || this.#bypasses(context)) return null;
    const description = describeCommand(encoded, context.isWide ?? false, this.#options);
    if (description === null) return null;
    if ('code' in description) return this.refused(description);
    // If a follower redirects the client to the leader, the leader's interceptors will see the request, so this node's
    // interceptors do not.
    const why = description.isWrite ? this.refuseUnread(0, 0, context.forwardWrites ?? false) : null;
    if (why !== null) return why;
    const leave = this.#interception.admit(description);
    return leave === null ? this.refused(UNDECIDED.tooMany) : { description, caller, leave };
  }

  #bypasses(context: RequestContext): boolean {
    if (requireCaller(context) === 'trusted' || this.#isClosed) return true;
    const { isIntercepted = false, retried, cursor } = context;
    return (
      isIntercepted ||
      retried?.report !== undefined ||
      (cursor !== undefined && this.#begunWatches.has(cursor))
    );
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
      shown.leave();
      if (cursor !== undefined) this.#begunWatches.add(cursor);
      if (retried !== undefined) retried.report = report;
      const answer: ReplyCallback = (reply) => {
        if (retried === undefined) report(asObserved(reply, context));
        done?.();
        respond(reply);
      };
      // A request that has not begun by the client's deadline is not carried out.
      const isCancellable = turn === undefined || !shown.description.isWrite;
      if (isCancellable && isCancelled?.() === true) answer({ ok: false, refusal: CLIENT_GONE });
      else super.execute(encoded, answer, context);
    };
    this.#interception.run({
      ...shown,
      proceed: (report) => (turn === undefined ? submit(report) : turn.take((done) => submit(report, done))),
      stop: (why) => {
        turn?.leave();
        const end = (isApplied: boolean): void => {
          shown.leave();
          // If the write was already applied, executing it again only repeats the session's first answer, and writes
          // nothing.
          if (isApplied) super.execute(encoded, respond, context);
          else this.#refuse(this.refused(why), encoded, respond, context);
        };
        const mayBeRetry = why.code === 'refused' && shown.description.isWrite && retried === undefined;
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

  #orderOf(caller: Caller): RequestOrder {
    // Identify the connection by its credit. A connection creates a new caller object for a login or a trace, but keeps
    // the same credit.
    const connection = caller.credit ?? caller;
    let order = this.#orders.get(connection);
    if (order === undefined)
      this.#orders.set(
        connection,
        (order = new RequestOrder(this.#options.clock, (hand) => this.together(hand))),
      );
    return order;
  }

  #refuse(why: ErrorReply, encoded: Uint8Array, respond: ReplyCallback, { caller }: RequestContext): void {
    const audited = caller === 'trusted' ? respond : this.privileges.audit?.follow(caller, encoded, respond);
    (audited ?? respond)({ ok: false, refusal: why });
  }
}
