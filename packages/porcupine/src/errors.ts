import type { Operation } from './operation.ts';

/** The base class of all errors in this package. */
export class PorcupineError extends Error {
  override readonly name: string = 'PorcupineError';
  /** A stable identifier that programs can match on. */
  readonly code: string;
  /** Whether the same call may succeed later. Always false, because a check is deterministic. */
  readonly retryable: boolean = false;

  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** The kinds of problem that a recorded history can have. */
export type HistoryErrorCode =
  // Problems in the text.
  | 'INVALID_UTF8'
  | 'INVALID_ENCODING'
  | 'UNKNOWN_FORMAT'
  | 'INVALID_JSON'
  | 'INVALID_EDN'
  | 'INVALID_LOG_LINE'
  | 'EVENT_TOO_LONG'
  // Problems in one event.
  | 'INVALID_EVENT'
  | 'UNKNOWN_TYPE'
  | 'UNKNOWN_FUNCTION'
  | 'INVALID_KEY'
  | 'INVALID_VALUE'
  // Problems that involve several events.
  | 'INDEX_ORDER'
  | 'ALREADY_OPEN'
  | 'NOT_OPEN'
  | 'MISMATCHED_COMPLETION'
  | 'DUPLICATE_WRITE'
  | 'EMPTY_HISTORY';

/** A history that cannot be read. */
export class HistoryError extends PorcupineError {
  override readonly name = 'HistoryError';
  declare readonly code: HistoryErrorCode;
  /** The line (from 1) of the text, or the position (from 1) in the array of events. */
  readonly line: number;
  /** A description of what was expected instead. */
  readonly expected: string;

  constructor(code: HistoryErrorCode, line: number, expected: string, found: string, options?: ErrorOptions) {
    super(code, `line ${line}: expected ${expected}, found ${found}`, options);
    this.line = line;
    this.expected = expected;
  }
}

/** A program passed invalid operations or options to the checker. */
export class ArgumentError extends PorcupineError {
  override readonly name = 'ArgumentError';

  constructor(message: string) {
    super('INVALID_ARGUMENT', message);
  }
}

/** What a function of a model did wrong, other than throwing. It reaches the user as a {@link ModelError}. */
export class Mistake extends Error {
  readonly advice: string;

  constructor(deed: string, advice: string) {
    super(deed);
    this.advice = advice;
  }
}

/**
 * A function of a model threw, or broke the rules for models, for example by changing its state. Either the model has a
 * bug, or it cannot handle an operation.
 */
export class ModelError extends PorcupineError {
  override readonly name = 'ModelError';
  /** The operation that the model was given, if there was one. */
  readonly operation: Operation<unknown, unknown> | undefined;

  /** @param cause what the model threw. */
  constructor(model: string, method: string, cause: unknown, operation?: Operation<unknown, unknown>) {
    const who = `the ${method} function of model ${model}`;
    const where = operation === undefined ? '' : ` on operation ${operation.id}`;
    const what = cause instanceof Error ? `${cause.name}: ${cause.message}` : String(cause);
    const isMistake = cause instanceof Mistake;
    super(
      'model_threw',
      isMistake ? `${who} ${cause.message}${where}. ${cause.advice}` : `${who} threw${where}: ${what}`,
      isMistake ? {} : { cause },
    );
    this.operation = operation;
  }
}
