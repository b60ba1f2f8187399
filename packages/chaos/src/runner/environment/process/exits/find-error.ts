// Finds, in what a program printed before its exit, the error that ended it.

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

/** A line of a logger, with its time or level. It shows that the program was still at work. */
const RECORD = /^\{"|^(?!\s).{0,40}?\d\d:\d\d:\d\d|^\[?(?:TRACE|DEBUG|INFO|WARN)/;

/** A first line that leaves the message to the next. */
const HEADING = /(?::|===|\*\*\*)$|^terminate called after/;

interface Kind {
  readonly test: (line: string, at: number, lines: readonly string[]) => boolean;
  /** After more unindented lines than this, or more records, the program has survived the error. */
  readonly maxLines: number;
  readonly maxRecords: number;
  /** Whether the rest of the output belongs to the error. */
  readonly isFinal: boolean;
}

const EXCEPTION: Kind = { test: isSevere, maxLines: 20, maxRecords: 20, isFinal: false };

/** The most telling first. */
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
/** A panic of Rust, whose trace has no lines of the program unless it was built with debug information. */
const NAMES_LOCATION = /panicked at .*:\d/;
const NODE_LOCATION = /^(?:file:|\/|[A-Z]:\\).*\.[cm]?[jt]s:\d+$/;

/** All numbers are indexes of lines. */
export interface FoundError {
  /** The error, its location, the rest of its message and the errors of its chain, the most telling first. */
  readonly core: readonly number[];
  /** The rest of its location, the location of the chain's first error, and the other lines of its paragraph. */
  readonly details: readonly number[];
  /** The last line that is worth quoting: the error's own if only its dump follows, else the last of all. */
  readonly end: number;
}

/** Undefined if no error is close enough to the end of the output to explain an exit. */
export function findError(lines: readonly string[]): FoundError | undefined {
  const thrown = findThrownValue(lines);
  if (thrown !== undefined) return thrown;
  for (const kind of KINDS) {
    const error = findLast(lines, kind);
    // A later exception shows that the crash was that of a child process.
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
  // The JVM prints the frames that a cause shares with its effect only once, so the program's own may be the effect's.
  const own = locations.find(([at]) => at !== undefined && !isInLibrary(lines[at] ?? ''));
  const isLocated = own === undefined && NAMES_LOCATION.test(lines[error] ?? '');
  const frames = isLocated ? [] : [...(own ?? []), ...locations.flat()];
  return {
    core: [error, message, frames[0], ...chain].filter((at) => at !== undefined),
    details: [...frames, ...details],
    end: isFinal ? error : lines.length - 1,
  };
}

/** Node.js prints a thrown value that is no `Error` after its file and line, without a trace. A field with text tells most. */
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

/** Whether the line says something new, and does not continue the one before. */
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

/** The errors that the runtime printed together with this one, as its causes or effects. The first printed comes first. */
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
