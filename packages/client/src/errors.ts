import { isRetryable, type ErrorCode, type MemberErrorCode } from './wire/index.ts';

/**
 * The codes that the client produces itself. All other codes come from a server; see {@link ErrorCode} and {@link
 * MemberErrorCode}.
 */
export type ClientErrorCode =
  /**
   * The deadline passed while the call waited for an answer or in the client's queue. It did not
   * take effect.
   */
  | 'timeout'
  /** The deadline passed before a server was found that accepts the call. The call did not take effect. */
  | 'unavailable'
  /** The caller's signal was aborted. */
  | 'aborted'
  /** The client was closed. */
  | 'closed'
  /** An argument or option is invalid; nothing was sent. */
  | 'invalid_argument'
  /** A stored value does not fit the schema of its scope. */
  | 'invalid_value'
  /** The server does not speak the protocol, or belongs to another cluster. */
  | 'protocol'
  /**
   * The servers that answer belong to another cluster of the same name: it was restored, recovered
   * or created again.
   */
  | 'cluster_changed'
  /** A condition given to `tx.check` does not hold; nothing was written. */
  | 'condition_failed'
  /**
   * The server's release does not support the call, or a function that the call needs, such as `requestJson`, was not
   * given in the client's options. Nothing was done.
   */
  | 'unsupported';

/** A stable error code; its meaning never changes. */
export type SeaworthyErrorCode = ErrorCode | MemberErrorCode | ClientErrorCode;

/**
 * Whether a failed request may have changed the store, or may still change it. `none`: it certainly
 * did not and will not. `unknown`: either is possible. Always `none` for reads.
 */
export type Outcome = 'none' | 'unknown';

const BRAND = Symbol.for('seaworthy.client.error');
/** Retryable codes besides those of the native protocol. */
const RETRYABLE_CODES: ReadonlySet<string> = new Set<ClientErrorCode | MemberErrorCode>([
  'timeout',
  'unavailable',
  'change_in_progress',
]);

/** A reason why a value does not fit a schema. */
export interface ValueIssue {
  readonly message: string;
  /** The properties and indexes that lead to the invalid part; empty for the value itself. */
  readonly path: readonly PropertyKey[];
}

export interface SeaworthyErrorOptions {
  readonly cause?: unknown;
  /** Default `none`. */
  readonly outcome?: Outcome;
  readonly since?: number;
  readonly key?: string | Uint8Array | undefined;
  readonly issues?: readonly ValueIssue[] | undefined;
}

/** Everything a client throws or rejects with. Switch on `code`; the message is for people. */
export class SeaworthyError extends Error {
  override readonly name = 'SeaworthyError';
  readonly code: SeaworthyErrorCode;
  /** See {@link Outcome}. */
  readonly outcome: Outcome;
  /** Nothing happened, and the same call may succeed if it is made again. */
  readonly retryable: boolean;
  /** With `compacted`: the first revision that can still be read. */
  readonly since: number | undefined;
  /** For a call on one key, that key as the caller passed it, without the prefix of a scope. */
  declare readonly key?: string | Uint8Array;
  /** For an invalid value in a typed scope, what is wrong with it. */
  declare readonly issues?: readonly ValueIssue[];

  constructor(code: SeaworthyErrorCode, message: string, options: SeaworthyErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.since = options.since;
    if (options.key !== undefined) this.key = options.key;
    if (options.issues !== undefined) this.issues = options.issues;
    this.outcome = options.outcome ?? 'none';
    const kind = RETRYABLE_CODES.has(code) || isRetryable(code as ErrorCode);
    this.retryable = this.outcome === 'none' && kind;
    Object.defineProperty(this, BRAND, { value: true });
  }

  /**
   * Makes `instanceof` accept errors from another copy of this package, such as its build in the other module format.
   */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return super[Symbol.hasInstance](value) || (this === SeaworthyError && isSeaworthyError(value));
  }
}

/** Whether `value` is a {@link SeaworthyError}, even from another copy of this package. */
export function isSeaworthyError(value: unknown): value is SeaworthyError {
  return isError(value) && BRAND in value;
}

/** Whether `value` is an error of any realm. Under Jest, errors from Node's own modules fail `instanceof Error`. */
export function isError(value: unknown): value is Error {
  return (
    value instanceof Error || /^\[object (?:Error|DOMException)]$/.test(Object.prototype.toString.call(value))
  );
}

/**
 * Copies a {@link SeaworthyError}, and gives the copy `key` and the stack trace of the current caller. The original may
 * be shared by many calls, and was created in a timer or a socket's handler. Any other value is returned unchanged.
 */
export function forCaller(thrown: unknown, key?: string | Uint8Array): unknown {
  if (!isSeaworthyError(thrown)) return thrown;
  const copy = new SeaworthyError(thrown.code, thrown.message, { cause: thrown.cause });
  return Object.assign(copy, thrown, key === undefined ? {} : { key });
}

/**
 * Formats a duration for a message. It is rounded, because the time left until a deadline has fractions of a
 * millisecond that mean nothing to a reader.
 */
export function formatMs(ms: number): string {
  return `${Math.round(ms)} ms`;
}

export function invalidArgument(message: string): SeaworthyError {
  return new SeaworthyError('invalid_argument', message);
}

/** The message of any thrown value. */
export function messageOf(thrown: unknown): string {
  if (!isError(thrown)) return String(thrown);
  // A refused connection to a name with several addresses is an AggregateError without a message.
  const first: unknown = 'errors' in thrown && Array.isArray(thrown.errors) ? thrown.errors[0] : undefined;
  return thrown.message !== '' || first === undefined ? thrown.message : messageOf(first);
}
