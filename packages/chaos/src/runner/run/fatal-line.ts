// A program may log an error and continue. This file distinguishes such a line from the error that ended the process.
import { stripVTControlCharacters } from 'node:util';

import { unfoldRecord } from '../environment/process/exits/json-record.ts';
import { isTrace } from '../environment/process/exits/stack-frames.ts';

/** What is known of an exit, besides the lines that were quoted for it. */
export interface ExitContext {
  /** The node's output from all of its processes. */
  readonly log: string;
  /**
   * The log lines that were quoted for each exit of the node. Undefined if some exits may not have been recorded, or if
   * the runner never stopped an earlier process of the node.
   */
  readonly quotes: readonly (readonly string[])[] | undefined;
  /** Whether the preceding fault could also explain the exit. */
  readonly hasOtherCause: boolean;
}

/** Matches the first log level in a line. A word within a path is not a level. */
const LEVEL =
  /(?<![\w/.-])(?:(?<mild>[Ww]arn(?:ing)?|WARN(?:ING)?|WRN|INFO|NOTICE|DEBUG|(?<=\[|level=|": ?")(?:info|notice|debug)|"level": ?[234]0)|(?<fatal>[Ff]atal|FATAL|FTL|panic|PANIC|CRITICAL|crit|emerg)|[Ee]rror|ERROR|ERR|SEVERE)(?![\w/.-])/;
const GOES_ON = /\b(?:instead|fall(?:s|ing)? ?back|ignor(?:ed|ing)|continuing)\b/i;
/** Node.js ends its report of an uncaught exception with this line. */
const UNCAUGHT = /^Node\.js v\d/;
/** Matches the lines, other than a stack trace, that continue the preceding error. */
const SEQUEL = /^(?:$|[\s}\]]|Caused by: |note: |exit status \d)/;

/** Whether the wording of a log line shows that the program continues. */
export function isWarning(line: string): boolean {
  const { mild, fatal } = LEVEL.exec(stripVTControlCharacters(line))?.groups ?? {};
  return mild !== undefined || (fatal === undefined && GOES_ON.test(line));
}

/** Whether the process ended because of the error in `line`, which is one of the lines of `quote`. */
export function isFatalLine(line: string, quote: readonly string[], context: ExitContext): boolean {
  const { quotes, hasOtherCause } = context;
  const wording = wordingOf(line);
  const placesIn = (lines: readonly string[]): number[] =>
    lines.flatMap((one, at) => (wordingOf(one) === wording ? [at] : []));
  const log = stripVTControlCharacters(context.log).split(/\r?\n/).flatMap(unfoldRecord);
  const logged = placesIn(log);
  if (LEVEL.exec(line)?.groups?.['fatal'] !== undefined) return true;
  if (logged.some((at) => UNCAUGHT.test(lineAfter(log, at) ?? ''))) return true;
  // If the line was also logged outside the quotes of the exits, a process has survived it. This does not hold if the
  // quote itself repeats the line, because a program that retries before it gives up logs the error several times.
  const wasSurvived =
    quotes !== undefined && placesIn(quote).length === 1 && logged.length > placesIn(quotes.flat()).length;
  if (wasSurvived || isWarning(line)) return false;
  return !hasOtherCause || lineAfter(quote, quote.lastIndexOf(line)) === undefined;
}

/** The next line that does not belong to the error at this place. */
function lineAfter(lines: readonly string[], place: number): string | undefined {
  for (let at = place + 1; at < lines.length; at++) {
    const line = lines[at] as string;
    if (UNCAUGHT.test(line) || !(SEQUEL.test(line) || isTrace(lines, at))) return line;
  }
  return undefined;
}

/** The first words of a line, without its times, numbers and paths. */
function wordingOf(line: string): string {
  const words = line.slice(0, 400).split(/[\s"]+/);
  return words.filter((word) => !/[\d/]/.test(word)).join('');
}
