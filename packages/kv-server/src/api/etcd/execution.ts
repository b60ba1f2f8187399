import {
  type Answer,
  commandBytes,
  encodeCommand,
  type ErrorCode,
  type ErrorReply,
  type IdempotencyKey,
  NO_SESSION,
  type Reply,
  type Request,
  Slab,
  stampSession,
  writeCommand,
} from '@seaworthy/client/wire';
import type { Clock } from '@seaworthy/core';
import { pause } from '@seaworthy/replica/internal';

import type { WriteRetryQueue } from '../../admission/write-retry-queue.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import type { KvService } from '../../service/kv-service.ts';
import { CLIENT_GONE, isUndecided, TOO_MANY_WRITES } from '../../service/refusals.ts';
import type { RetriedRequest } from '../../service/request-context.ts';
import { pastDeadline, type CallContext, type Responder } from '../grpc/method.ts';
import { deadlineExceeded } from '../grpc/status.ts';
import { codeOf, errorOf } from './errors.ts';
import type { IdempotentWrite, WriteDeduplicator } from './write-deduplicator.ts';

/** How long a request waits for a leader. This is long enough for an election. */
export const TIMEOUT_MS = 7_000;
export const RETRY_MS = 25;
/**
 * The number of attempts for a call that gets a short-lived `busy`. That happens, for example, when a server that
 * has just started learns that writes need authentication.
 */
const ATTEMPTS = 3;
/** Errors of a retried write that do not reveal whether the first attempt took effect. */
const INCONCLUSIVE: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  ...(['outcome_unknown', 'busy', 'not_leader', 'upgrade_incomplete', 'shutting_down'] as const),
  ...(['session_expired', 'permission_denied', 'unauthenticated'] as const),
]);

/** Reads and writes use separate slabs, because a write that stays in the log keeps its whole slab alive. */
const SLABS = { reads: new Slab(), writes: new Slab() };

/** What all executions of one server share. */
export interface ExecutionHost {
  readonly service: KvService;
  readonly machine: KvStateMachine;
  readonly clock: Clock;
  readonly retryQueue: WriteRetryQueue;
  readonly deduplicator: WriteDeduplicator;
  /** Whether to retry a refused call soon. */
  readonly isTransient: (refusal: ErrorReply, call: CallContext) => boolean;
}

/**
 * One operation of an etcd call, retried across leader changes and overload. The first attempt creates no promise. With
 * a thousand calls in flight, the garbage collector would spend more time copying their suspended async functions than
 * the server spends on the calls.
 */
export class Execution implements RetriedRequest {
  report: RetriedRequest['report'];
  readonly #host: ExecutionHost;
  readonly #operation: Request;
  readonly #call: CallContext;
  readonly #responder: Responder<Answer>;
  readonly #isWrite: boolean;
  readonly #bytes: number;
  #endsAt = Infinity;
  #write: IdempotentWrite | null = null;
  #idempotencyKey: IdempotencyKey = NO_SESSION;
  #attempts = 0;
  /** The error of an earlier attempt whose outcome is unknown. */
  #unknown: ErrorReply | null = null;
  #lastRefusal: ErrorReply = CLIENT_GONE;

  /** `responder` is called once, perhaps before {@link start} returns. It must not throw. */
  constructor(host: ExecutionHost, operation: Request, call: CallContext, responder: Responder<Answer>) {
    this.#host = host;
    this.#operation = operation;
    this.#call = call;
    this.#responder = responder;
    this.#isWrite = operation.op !== 'query' && operation.op !== 'get';
    this.#bytes = commandBytes(operation);
  }

  start(): void {
    const { service, machine } = this.#host;
    if (this.#isWrite && machine.access.isOn)
      service.privileges.identify(this.#call.caller, (user) => this.#startAs(user));
    else this.#startAs(null);
  }

  #startAs(user: string | null): void {
    const { clock, deduplicator } = this.#host;
    if (this.#isWrite) this.#write = deduplicator.begin(user, () => this.#openSession());
    this.#idempotencyKey = this.#write?.idempotencyKey ?? NO_SESSION;
    this.#endsAt = clock.monotonicNow() + TIMEOUT_MS;
    this.#attempt();
  }

  async #openSession(): Promise<number | null> {
    const context = { caller: this.#call.caller, forwardWrites: true };
    const reply = await new Promise<Reply>((resolve) =>
      this.#host.service.execute(encodeCommand({ op: 'open-session' }), resolve, context),
    );
    return reply.ok ? reply.answer.session : null;
  }

  #attempt(): void {
    const { service, retryQueue } = this.#host;
    this.#attempts++;
    if (!this.#isWrite) return this.#submit();
    retryQueue.enter({
      bytes: this.#bytes,
      endsAt: this.#endsAt,
      run: () => this.#submit(),
      giveUp: () => void this.#retry(service.refused(TOO_MANY_WRITES), false),
    });
  }

  #submit(): void {
    // A write with an unknown outcome is retried even after the client's deadline, because a lock call must learn
    // whether it has created a key that it needs to delete.
    const call = this.#unknown === null ? this.#call : pastDeadline(this.#call);
    const { caller, whenWritable, gate, isCancelled, isDivisible = false, isIntercepted } = call;
    // The retry queue calls this from a timer, where an exception would end the process.
    try {
      if (isCancelled?.() === true) throw deadlineExceeded();
      this.#host.service.execute(this.#encode(), (reply) => this.#onReply(reply), {
        caller,
        forwardWrites: true,
        isWide: !isDivisible,
        whenWritable,
        gate,
        delaysGets: true,
        isCancelled,
        isIntercepted,
        retried: this,
      });
    } catch (error) {
      this.#fail(error);
    }
  }

  #encode(): Uint8Array {
    const encoded = (this.#isWrite ? SLABS.writes : SLABS.reads).take(this.#bytes);
    writeCommand(this.#operation, encoded);
    stampSession(encoded, this.#idempotencyKey);
    return encoded;
  }

  #onReply(reply: Reply): void {
    if (reply.ok) {
      this.report?.(reply);
      this.#finishWrite();
      return this.#responder.respond(reply.answer);
    }
    const { refusal } = reply;
    if (refusal === CLIENT_GONE) return this.#fail(deadlineExceeded());
    const isFull = this.#isWrite && refusal.code === 'busy' && this.#host.service.isFull(this.#bytes);
    void this.#retry(refusal, isFull);
  }

  /**
   * `isFull`: whether the write was refused because the write queue is full, as opposed to other causes of
   * `busy`.
   */
  async #retry(refusal: ErrorReply, isFull: boolean): Promise<void> {
    this.#lastRefusal = refusal;
    // Wait for a microtask, because the service and the retry queue are in the middle of a call and are not re-entrant.
    await Promise.resolve();
    try {
      if (this.#whenToRetry(refusal, isFull) === 'soon') await pause(this.#host.clock, RETRY_MS);
    } catch (error) {
      return this.#fail(error);
    }
    this.#attempt();
  }

  /** Decides when to retry. If the refusal is final, throws the call's error instead. */
  #whenToRetry(refusal: ErrorReply, isFull: boolean): 'now' | 'soon' {
    const { clock, retryQueue, isTransient } = this.#host;
    const call = this.#call;
    const fail = (why: ErrorReply): never => {
      throw errorOf(why, call.caller.authorization !== undefined);
    };
    // Another attempt could take seconds again, whereas the client can turn to another server.
    if (isUndecided(refusal)) fail(refusal);
    const code = codeOf(refusal);
    const isLate = clock.monotonicNow() >= this.#endsAt;
    const hasSession = this.#idempotencyKey.session !== 0;
    if (code === 'outcome_unknown' && hasSession) this.#unknown = refusal;
    if (this.#unknown !== null) {
      // If the first attempt had taken effect, the session would have returned its result again. A conclusive error is
      // therefore final.
      if (!INCONCLUSIVE.has(code)) fail(refusal);
      if (isLate || call.needsLeader || code === 'session_expired') fail(this.#unknown);
      return 'soon';
    }
    if (refusal === TOO_MANY_WRITES && !isFull) {
      // Only the separate queue for wide transactions is full. The retry queue stays open, so that other writes do not
      // have to wait.
      if (isLate || !retryQueue.hasCapacityFor(this.#bytes)) fail(refusal);
      return 'soon';
    }
    if (hasSession && (code === 'session_expired' || (code === 'busy' && !isFull))) {
      if (code === 'session_expired' && this.#write !== null) this.#host.deduplicator.lose(this.#write);
      // The session has expired or holds too many results, so retry without a session.
      this.#idempotencyKey = NO_SESSION;
      return 'now';
    }
    if (isFull && !isLate && retryQueue.hasCapacityFor(this.#bytes)) {
      retryQueue.close();
      return 'now';
    }
    const isBriefly = code === 'busy' && !isFull && this.#attempts < ATTEMPTS;
    if (isLate || !(isBriefly || isTransient(refusal, call))) fail(refusal);
    return 'soon';
  }

  #fail(error: unknown): void {
    const { service } = this.#host;
    if (this.#isWrite && service.leader === null) service.countLeaderlessWrite();
    this.report?.({ ok: false, refusal: this.#unknown ?? this.#lastRefusal });
    this.#finishWrite();
    this.#responder.fail(error);
  }

  #finishWrite(): void {
    if (this.#write !== null) this.#host.deduplicator.finish(this.#write);
    this.#write = null;
  }
}
