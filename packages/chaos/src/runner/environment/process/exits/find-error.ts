// Searches a program's output for the error that made the program exit.

import { anyOf, findLocation, isInLibrary, isTrace, pythonTraceBefore } from './stack-frames.ts';

/** A report that a runtime prints only as it ends the process. A dump of any length may follow. */
const CRASH = anyOf([
  /^(?:panic|fatal error|fatal runtime error|FATAL ERROR|Fatal Python error): /,
  /^SIG[A-Z]+: |^# +(?:SIG[A-Z]+ \(|Internal Error|There is insufficient memory)/,
  /crashed by signal|=== ASSERTION FAILED ===|Guru Meditation|\bgot (?:signal|exception) \d/,
  /: Assertion .* failed|^Assertion failed: |^terminate called |^==\d+== ?ERROR: /,
]);

/** An exception, or a log record of the highest level. Most programs exit after it, but a server may keep running. */
const SEVERE = anyOf([
  /^(?:Exception in thread .{1,100}? |Caused by: |\s+\[cause\]: |Unhandled exception\. |Uncaught )?\[?[\w.$]*(?:Error|Exception|Rejection)(?:[:\]]| \[|$)/,
  /^(?:Exception in thread |Caused by: )|panicked at|has overflowed its stack|^\S+:\d+:in /,
  /^.{0,80}?(?:\b(?:FATAL|PANIC|CRITICAL|FTL)\b|(?:\[|\t|level=)(?:fatal|panic|crit|emerg)| C \| )|^F\d{4} /,
]);

const LOGGED =
  /^.{0,80}?(?:\b(?:ERROR|SEVERE|ERR)\b|(?:\[|\t|level=)error\b| E \| )|^E\d{4} |^(?:\S+: )?(?:error|fatal)\b/;

/** A log line with a time or a level. It shows that the program was still working. */
const RECORD = /^\{"|^(?!\s).{0,40}?\d\d:\d\d:\d\d|^\[?(?:TRACE|DEBUG|INFO|WARN)/;

/** The first line of an error whose message follows on the next line. */
const HEADING = /(?::|===|\*\*\*)$|^terminate called after/;

interface Kind {
  readonly test: (line: string, at: number, lines: readonly string[]) => boolean;
  /**
   * If more than `maxLines` unindented lines or more than `maxRecords` log records follow the error, the program is
   * assumed to have survived it.
   */
  readonly maxLines: number;
  readonly maxRecords: number;
  /** Whether the rest of the output belongs to the error. */
  readonly isFinal: boolean;
}

const EXCEPTION: Kind = { test: isSevere, maxLines: 20, maxRecords: 20, isFinal: false };

/** The kinds of error, with the most informative first. */
const KINDS: readonly Kind[] = [
  { test: (line) => CRASH.test(line), maxLines: 2000, maxRecords: 60, isFinal: true },
  EXCEPTION,
  { test: (line) => LOGGED.test(line), maxLines: 12, maxRecords: 12, isFinal: false },
  // A program that refuses its arguments says why, and then prints its help.
  {
    test: (line, at, lines) =>
      line !== '' && /^usage(?: of \S+)?:/i.test(lines[at + 1] || (lines[at + 2] ?? '')),
    maxLines: 200,
    maxRecords: 0,
    isFinal: true,
  },
];

/** Lines such as Python's "The above exception was the direct cause …" appear between the errors of a chain. */
const MAX_LINK_LINES = 2;
const MAX_CHAIN_LINES = 400;
const MAX_DETAILS = 8;
const MAX_VALUE_LINES = 200;
const EXCEPTION_LINES = 3;
/**
 * Matches a Rust panic, which names its own location. Its stack trace has no lines of the program unless the program
 * was built with debug information.
 */
const NAMES_LOCATION = /panicked at .*:\d/;
const NODE_LOCATION = /^(?:file:|\/|[A-Z]:\\).*\.[cm]?[jt]s:\d+$/;

/** All numbers are indexes of lines. */
export interface FoundError {
  /**
   * The lines of the error, its location, the rest of its message and the other errors in its chain, with the most
   * informative first.
   */
  readonly core: readonly number[];
  /**
   * Less important lines: the rest of the error's location, the location of the first error in its chain, and the other
   * lines of its paragraph.
   */
  readonly details: readonly number[];
  /**
   * The last line that is worth quoting. This is the error's line if only its dump follows, and otherwise the last line
   * of the output.
   */
  readonly end: number;
}

/** Undefined if no error is close enough to the end of the output to explain an exit. */
export function findError(lines: readonly string[]): FoundError | undefined {
  const thrown = findThrownValue(lines);
  if (thrown !== undefined) return thrown;
  for (const kind of KINDS) {
    const error = findLast(lines, kind);
    // If an exception follows the crash report, it must have been a child process that crashed.
    if (error === undefined || (kind.isFinal && (findLast(lines, EXCEPTION) ?? 0) > error)) continue;
    return explain(lines, error, kind);
  }
  return undefined;
}

/** The indexes of the last exception that has a location, and of that location. The program may have survived it. */
export function findLastException(lines: readonly string[]): readonly number[] {
  const error = lines.findLastIndex(
    (line, at) =>
      !isTrace(lines, at) &&
      isSevere(line, at, lines) &&
      (NAMES_LOCATION.test(line) || findLocation(lines, at, (other) => RECORD.test(other)).length > 0),
  );
  return error < 0 ? [] : explain(lines, error, EXCEPTION).core.slice(0, EXCEPTION_LINES);
}

function explain(lines: readonly string[], error: number, { isFinal }: Kind): FoundError {
  // Redis writes the first lines of its report through its logger.
  const isForeign = (line: string): boolean => !isFinal && RECORD.test(line);
  const details = paragraphAfter(lines, error, isForeign);
  const message = HEADING.test(lines[error] ?? '') ? details[0] : undefined;
  const chain = chainBefore(lines, error);
  const locations = [error, ...chain.slice(0, 1)].map((at) => findLocation(lines, at, isForeign));
  // The JVM prints the frames that a cause shares with the wrapping exception only once. The program's own frame may
  // therefore appear only under the wrapping exception.
  const own = locations.find(([at]) => at !== undefined && !isInLibrary(lines[at] ?? ''));
  const isLocated = own === undefined && NAMES_LOCATION.test(lines[error] ?? '');
  const frames = isLocated ? [] : [...(own ?? []), ...locations.flat()];
  return {
    core: [error, message, frames[0], ...chain].filter((at) => at !== undefined),
    details: [...frames, ...details],
    end: isFinal ? error : lines.length - 1,
  };
}

/**
 * Finds a thrown value that is not an `Error`. Node.js prints such a value after its file and line, without a stack
 * trace. A field that contains text is the most informative part.
 */
function findThrownValue(lines: readonly string[]): FoundError | undefined {
  const from = Math.max(0, lines.length - MAX_VALUE_LINES);
  const file = lines.findLastIndex((line, at) => at >= from && NODE_LOCATION.test(line));
  if (file < 0) return undefined;
  const after = lines.slice(file + 1).map((line, at) => ({ line, at: file + 1 + at }));
  if (after.some(({ line, at }) => isSevere(line, at, lines) || CRASH.test(line) || RECORD.test(line)))
    return undefined;
  const value = after
    .slice(after.findIndex(({ line }) => /^\s*\^+$/.test(line)) + 1)
    .filter(({ line }) => /\w/.test(line) && !/^(?:Node\.js v|\(Use `node)/.test(line));
  const texts = value.filter(({ line }) => /: ['"`]/.test(line)).slice(0, 1);
  const [first, ...rest] = [...new Set([...texts, ...value])].map(({ at }) => at);
  return first === undefined ? undefined : { core: [first, file], details: rest, end: first };
}

/** An exception with any name is recognized by the stack trace next to it. */
function isSevere(line: string, at: number, lines: readonly string[]): boolean {
  const headsTrace = /^[\w.$]+: /.test(line) && /^\s+at /.test(lines[at + 1] ?? '');
  return SEVERE.test(line) || headsTrace || pythonTraceBefore(lines, at).length > 0;
}

/** Whether the line starts a new message, instead of continuing the previous line. */
function isOwnLine(lines: readonly string[], at: number): boolean {
  return /^[^\s#}\]+-]/.test(lines[at] ?? '') && !isTrace(lines, at);
}

function findLast(lines: readonly string[], { test, maxLines, maxRecords }: Kind): number | undefined {
  let [later, records] = [0, 0];
  for (let at = lines.length - 1; at >= 0 && later <= maxLines && records <= maxRecords; at--) {
    const line = lines[at] ?? '';
    if (line === '' || isTrace(lines, at)) continue;
    if (test(line, at, lines)) return at;
    if (isOwnLine(lines, at)) later++;
    if (RECORD.test(line)) records++;
  }
  return undefined;
}

function paragraphAfter(
  lines: readonly string[],
  error: number,
  isForeign: (line: string) => boolean,
): number[] {
  const paragraph: number[] = [];
  for (let at = error + 1; at < lines.length && paragraph.length < MAX_DETAILS; at++) {
    const line = lines[at] ?? '';
    if (/^#?$/.test(line) || isForeign(line)) break;
    if (!isTrace(lines, at)) paragraph.push(at);
  }
  return paragraph;
}

/**
 * The errors that the runtime printed together with this one, as its causes or wrappers, in the order in which they
 * were printed.
 */
function chainBefore(lines: readonly string[], error: number): number[] {
  const chain: number[] = [];
  let links = 0;
  for (let at = error - 1; at >= Math.max(0, error - MAX_CHAIN_LINES) && links <= MAX_LINK_LINES; at--) {
    const line = lines[at] ?? '';
    if (isSevere(line, at, lines)) {
      chain.push(at);
      links = 0;
    } else if (RECORD.test(line)) break;
    else if (isOwnLine(lines, at)) links++;
  }
  return [...chain.slice(-1), ...chain.slice(0, -1)];
}
