import { SeaworthyError } from '../errors.ts';
import { Slab } from '../util/slab.ts';
import type {
  Answer,
  ErrorReply,
  Reply,
  Request,
  Session,
  IdempotencyKey,
  TraceContext,
} from '../wire/index.ts';
import { commandBytes, stampSession, writeCommand } from '../wire/index.ts';
import { Pending, type FailureSource, type PendingOptions } from './pending.ts';

/** What is to become of a call after an answer: it has its result; it waits for another; it is sent again; its session is gone. */
export type Verdict = 'settled' | 'open' | 'again' | 'expired';

export interface CallOptions extends PendingOptions {
  readonly request: Request;
  /** What the promise resolves to. */
  readonly toResult: (answer: Answer) => unknown;
  /** The way it takes. */
  readonly channel: FailureSource;
}

/** An answer may take so many times as long as the latest one did. */
const LATENCY_MARGIN = 2;

/** Shared by all clients of the process, so that it fills up. Nobody but calls has pieces of it. */
const slab = new Slab();

/**
 * One request from its making to its result, over as many attempts as it takes. It alone decides what is known of its
 * effect: an attempt that was handed to a socket and got no clear answer may take effect at any later time, so only an
 * answer that belongs to the very same command can make the outcome certain again (thesis §6.3).
 */
export class Call extends Pending {
  readonly request: Request;
  readonly bytes: Uint8Array;
  /** Set where a trace of it is recorded. */
  trace: TraceContext | undefined;
  /** Calls are sent in this order. */
  order = 0;
  /** Attempts that ended without a clear answer, so far. */
  indeterminateAttempts = 0;
  #attemptOpen = false;
  #idempotencyKey: IdempotencyKey | undefined;
  #session: Session | undefined;
  #lastError: unknown;
  readonly #toResult: (answer: Answer) => unknown;
  readonly #channel: FailureSource;

  constructor(options: CallOptions) {
    super(options);
    this.request = options.request;
    this.bytes = slab.take(commandBytes(options.request));
    writeCommand(options.request, this.bytes);
    this.#toResult = options.toResult;
    this.#channel = options.channel;
  }

  /** The session and number that make sending this call again harmless; undefined for none. */
  get idempotencyKey(): IdempotencyKey | undefined {
    return this.#idempotencyKey;
  }

  /** Makes this call one of a session's. Never after an attempt whose effect is unknown. */
  join(session: Session): IdempotencyKey {
    if (this.mayHaveHappened)
      throw new Error('a command that may have taken effect was given a second identity');
    this.#session = session;
    this.#idempotencyKey = session.begin();
    return this.#idempotencyKey;
  }

  /**
   * Whether an attempt that begins at `now` is of no use where answers take `answerMs`: it would only make the outcome uncertain.
   * Whoever has most of its time left may try in any case, and whoever may have taken effect is to find out.
   */
  isTooLate(now: number, latencyMs: number): boolean {
    const leftMs = this.deadline - now;
    if (leftMs > this.timeoutMs / 2 || leftMs > latencyMs * LATENCY_MARGIN) return false;
    return this.changes && !this.mayHaveHappened;
  }

  /** The bytes for an attempt that begins now. */
  beginAttempt(): Uint8Array {
    if (this.#idempotencyKey !== undefined && this.indeterminateAttempts === 0) {
      // As long as no copy of it is about, the command takes the latest floor along, or the answers that the server
      // keeps would pile up behind a long queue. Afterwards, the bytes stay as they are.
      stampSession(this.bytes, {
        ...this.#idempotencyKey,
        floor: this.#session?.floor ?? this.#idempotencyKey.floor,
      });
    }
    this.#attemptOpen = true;
    return this.bytes;
  }

  /** The connection ended before an answer came. */
  lost(error: SeaworthyError): Verdict {
    return this.#indeterminate(error);
  }

  /** Whether more answers follow this one. */
  staysOpenAfter(_reply: Reply): boolean {
    return false;
  }

  receive(reply: Reply): Verdict {
    if (!reply.ok) return this.#refused(reply.refusal);
    this.#attemptOpen = false;
    this.succeedWith(this.#toResult(reply.answer));
    return 'settled';
  }

  /**
   * Ends the call if it may have taken effect in the cluster that the client leaves: the next one cannot tell. Unless the next one is a
   * successor, it also ends a call that may name revisions or leases, which are those of other clients there.
   */
  leaveCluster(error: SeaworthyError, isSuccessor: boolean): void {
    const { op } = this.request;
    if (this.mayHaveHappened) this.#failUnknown('the cluster was replaced before it answered', error);
    else if (!isSuccessor && (op === 'txn' || op === 'query')) this.fail(error);
  }

  /** Ends a call that no server would accept, or that the client cannot send. */
  refuse(error: SeaworthyError): void {
    if (!this.mayHaveHappened) this.fail(error);
    else this.#failUnknown('a later attempt was refused', error);
  }

  override expire(): void {
    const cause = this.#lastError ?? this.#channel.failure;
    const after = `within ${this.timeoutMs} ms`;
    if (this.mayHaveHappened) {
      this.#failUnknown(`no definite answer ${after}`, cause);
    } else if (this.#channel.failure?.code === 'cluster_changed') {
      this.fail(this.#channel.failure);
    } else if (this.#attemptOpen || this.indeterminateAttempts > 0 || cause === undefined) {
      this.fail(new SeaworthyError('timeout', `no answer ${after}`, { cause }));
    } else {
      this.fail(new SeaworthyError('unavailable', `no server accepted the request ${after}`, { cause }));
    }
  }

  protected override onSettled(): void {
    if (this.#idempotencyKey !== undefined) this.#session?.finish(this.#idempotencyKey.sequence);
  }

  protected override get mayHaveHappened(): boolean {
    return this.changes && (this.#attemptOpen || this.indeterminateAttempts > 0);
  }

  /** Opening a session changes the store too, but a session that nobody knows of changes nothing for anybody. */
  get changes(): boolean {
    const { op } = this.request;
    return op !== 'get' && op !== 'query' && op !== 'watch' && op !== 'open-session';
  }

  #refused(refusal: ErrorReply): Verdict {
    const { code, message, since } = refusal;
    const error = new SeaworthyError(code, message, since === undefined ? {} : { since });
    switch (code) {
      case 'not_leader':
      case 'busy':
      case 'shutting_down':
      case 'upgrade_incomplete':
        this.#attemptOpen = false;
        this.#lastError = error;
        return 'again';
      case 'outcome_unknown':
      case 'internal':
        return this.#indeterminate(error);
      case 'session_expired':
        this.#attemptOpen = false;
        if (this.#idempotencyKey !== undefined && !this.mayHaveHappened) return 'expired';
        break;
      default:
        this.#attemptOpen = false;
        break;
    }
    this.refuse(error);
    return 'settled';
  }

  #indeterminate(error: SeaworthyError): Verdict {
    this.#attemptOpen = false;
    this.indeterminateAttempts++;
    this.#lastError = error;
    if (!this.changes || this.#idempotencyKey !== undefined) return 'again';
    this.#failUnknown('it is not retried without a session', error);
    return 'settled';
  }

  #failUnknown(why: string, cause: unknown): void {
    const message = `the ${this.request.op} may or may not have happened: ${why}`;
    this.fail(new SeaworthyError('outcome_unknown', message, { cause, outcome: 'unknown' }));
  }
}
