/**
 * The error codes of a run.
 *
 * - `bad_arguments`: a flag, an experiment file or an option is invalid.
 * - `unreadable_file`: a file that was named cannot be read.
 * - `bad_history`: a history is malformed; see {@link HistoryFormatError}.
 * - `bad_run_folder`: a folder is not that of a finished run.
 * - `bad_client`: the test's client lacks a method, or returned a value that cannot be recorded. This says
 * nothing about the system.
 * - `bad_test`: a generator, checker, fault or other function of the test threw or returned an invalid value. This
 * says nothing about the system.
 * - `no_leader`: the cluster started, but elected no leader in time.
 * - `no_answer`: a function of the test, which the message names, did not return within its deadline.
 * - `interrupted`: the run was aborted, or has already ended.
 * - `environment_unavailable`: the environment cannot be used here, for example without a Docker engine.
 * - `environment_failed`: an action of the environment failed: a process did not start, a container did not
 * stop.
 * - `fault_unsupported`: this fault cannot be injected here.
 * - `fault_refused`: the system under test rejected the change as unsafe or ill-timed.
 * - `assertion_failed`: a node of `startSystem` logged a forbidden line, or failed an assertion in its code.
 * - `simulation_failed`: `simulate` found a mistake in a state machine or its clients.
 */
export type ChaosErrorCode =
  | 'bad_arguments'
  | 'unreadable_file'
  | 'bad_history'
  | 'bad_run_folder'
  | 'bad_client'
  | 'bad_test'
  | 'no_leader'
  | 'no_answer'
  | 'interrupted'
  | 'environment_unavailable'
  | 'environment_failed'
  | 'fault_unsupported'
  | 'fault_refused'
  | 'assertion_failed'
  | 'simulation_failed';

const RETRYABLE: ReadonlySet<ChaosErrorCode> = new Set<ChaosErrorCode>(['no_leader']);

/** The error class of `@seaworthy/chaos`; match on `code`. */
export class ChaosError extends Error {
  override readonly name: string = 'ChaosError';
  readonly code: ChaosErrorCode;
  /** Whether the same call may succeed if it is made again. */
  readonly retryable: boolean;

  constructor(code: ChaosErrorCode, message: string, options: { cause?: unknown } = {}) {
    super(printable(message), options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.retryable = RETRYABLE.has(code);
  }
}

/** The error for a history that cannot be read. `line` is the line, counted from 1, at which the problem was found. */
export class HistoryFormatError extends ChaosError {
  override readonly name = 'HistoryFormatError';
  readonly line: number;
  /** A description of the expected input. */
  readonly expected: string;

  constructor(line: number, expected: string, found: string, options: { cause?: unknown } = {}) {
    super('bad_history', `line ${line}: expected ${expected}, found ${found}`, options);
    this.line = line;
    this.expected = expected;
  }
}

/**
 * The message of a client's error, followed by the code of the underlying system error. `fetch` reports that code only
 * in `cause`.
 */
export function describeClientError(thrown: unknown): string {
  const message = messageOf(thrown);
  for (let error = thrown, depth = 0; error instanceof Error && depth < 4; error = error.cause, depth++) {
    const { code } = error as NodeJS.ErrnoException;
    if (typeof code === 'string' && /^E[A-Z]+$/.test(code))
      return message.includes(code) ? message : `${message} (${code})`;
  }
  return message;
}

/** The message of any thrown value. */
export function messageOf(thrown: unknown): string {
  return thrown instanceof Error && thrown.message !== '' ? thrown.message : String(thrown);
}

/** Control characters other than the tab and the end of a line, and those that reorder text. */
const CONTROL = /(?![\t\n]|\r\n)[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;
/** The first character of `::error::` in GitHub Actions, and of `##[error]`, `##vso[…]` and `##teamcity[…]`. */
const CI_COMMAND = /:(?<=^[^\S\n]*:)(?=:[^\n]*::)|#(?=#(?:vso|teamcity)?\[)/gimu;

/**
 * Escapes text so that no terminal or CI service interprets it as a command, since messages quote what nodes and
 * clients wrote. JSON escapes are used, so a JSON text keeps its value. Escaping a text twice has no further effect.
 */
export function printable(text: string): string {
  const escape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return text.replace(CONTROL, escape).replace(CI_COMMAND, escape);
}
