import { formatMs, SeaworthyError } from '../errors.ts';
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

/**
 * A call's state after a reply. `settled`: it has ended. `open`: more replies follow. `again`: it must be resent.
 * `expired`: its session is gone.
 */
export type Verdict = 'settled' | 'open' | 'again' | 'expired';

export interface CallOptions extends PendingOptions {
  readonly request: Request;
  /** Converts the answer to the promise's result. */
  readonly toResult: (answer: Answer) => unknown;
  /** The channel that carries the call. */
  readonly channel: FailureSource & {
    readonly isTransferring: boolean;
    readonly hasStuckWrites?: boolean;
    submit(call: Call): void;
  };
  /** How many times the timeout restarts if it expires while the channel is transferring. Default 0. */
  readonly extensions?: number;
}

/** A reply is expected to take at most this multiple of the latest latency. */
const LATENCY_MARGIN = 2;

/**
 * All clients of the process share one slab, so that little of its memory stays unused. Only calls hold pieces of it.
 */
const slab = new Slab();

/**
 * One request across all its retries. It tracks the outcome, so that a write that may still take effect is never
 * reported as having had none. An attempt that reached a socket and got no definite reply may take effect at any later
 * time. After such an attempt, only a reply to the very same command makes the outcome certain again (thesis §6.3).
 */
export class Call extends Pending {
  readonly request: Request;
  readonly bytes: Uint8Array;
  /** Set if the call is traced. */
  trace: TraceContext | undefined;
  /** Calls are sent in this order. */
  order = 0;
  /** The number of attempts that ended without a definite reply. */
  indeterminateAttempts = 0;
  /** For each node, the number of attempts that ended because the node was silent. */
  stalls: Map<string, number> | undefined;
  #extensions: number;
  #attemptOpen = false;
  #idempotencyKey: IdempotencyKey | undefined;
  #session: Session | undefined;
  #lastError: unknown;
  readonly #toResult: (answer: Answer) => unknown;
  readonly #channel: CallOptions['channel'];

  constructor(options: CallOptions) {
    super(options);
    this.request = options.request;
    const length = commandBytes(options.request);
    // A watch stays open, and would keep its whole slab alive.
    this.bytes = options.request.op === 'watch' ? new Uint8Array(length) : slab.take(length);
    writeCommand(options.request, this.bytes);
    this.#toResult = options.toResult;
    this.#channel = options.channel;
    this.#extensions = options.extensions ?? 0;
  }

  /** The session and sequence number that make a retry harmless; undefined without a session. */
  get idempotencyKey(): IdempotencyKey | undefined {
    return this.#idempotencyKey;
  }

  /** Assigns the call to a session. Not allowed after an attempt whose effect is unknown. */
  join(session: Session): IdempotencyKey {
    if (this.mayHaveHappened)
      throw new Error('a command that may have taken effect was given a second identity');
    this.#session = session;
    this.#idempotencyKey = session.begin();
    return this.#idempotencyKey;
  }

  /**
   * Deadline-aware load shedding: whether a write sent at `now` would probably miss its deadline. Sending such a write
   * would only make its outcome unknown. A call with over half its time left is always sent. A call that may already
   * have taken effect is always sent too, because it must learn its outcome.
   */
  isTooLate(now: number, latencyMs: number): boolean {
    const leftMs = this.deadline - now;
    if (leftMs > this.timeoutMs / 2 || leftMs > latencyMs * LATENCY_MARGIN) return false;
    return this.changes && !this.mayHaveHappened && !this.#mayExtend;
  }

  /** The bytes for an attempt that begins now. */
  beginAttempt(): Uint8Array {
    if (this.#idempotencyKey !== undefined && this.indeterminateAttempts === 0) {
      // As long as no earlier copy can be in flight, the command carries the session's latest floor (its lowest
      // unfinished sequence number). Otherwise a long queue would make the server's cached answers pile up. Once a copy
      // may be in flight, the bytes must not change.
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
   * Fails the call if it may have taken effect in the old cluster, because the new cluster cannot deduplicate it.
   * Unless the new cluster is a successor, also fails a call that may refer to revisions or leases, because the same
   * numbers belong to other clients in the new cluster.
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

  /** Hands the call to its channel. */
  submit(): void {
    this.#channel.submit(this);
  }

  get isTransferring(): boolean {
    return this.#channel.isTransferring;
  }

  /** Whether the answer needs an entry in the cluster's log. */
  get isLogged(): boolean {
    return this.changes || this.request.op === 'open-session';
  }

  /**
   * Whether the timeout may be extended. A write that is waiting for the cluster is not extended merely because other
   * calls are transferring data.
   */
  get #mayExtend(): boolean {
    if (this.#extensions === 0 || !this.isTransferring) return false;
    return !this.isLogged || this.#channel.hasStuckWrites !== true;
  }

  override expire(): void {
    if (this.#mayExtend) {
      this.#extensions--;
      return this.restart();
    }
    const cause = this.#lastError ?? this.#channel.failure;
    const after = `within ${formatMs(this.timeoutMs)}`;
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

  /**
   * Whether the call writes. Opening a session does not count: a session that no client uses has no
   * visible effect.
   */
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
    this.#failUnknown('it was not retried, because it was sent without a session', error);
    return 'settled';
  }

  #failUnknown(why: string, cause: unknown): void {
    const message = `the ${this.request.op} may or may not have happened: ${why}`;
    this.fail(new SeaworthyError('outcome_unknown', message, { cause, outcome: 'unknown' }));
  }
}
