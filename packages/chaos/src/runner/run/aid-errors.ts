// Recognizes the errors in a node's log that only the runner's disk or clock causes. A program may log such an error
// and continue. So the error counts only if it has ended a process or a thread, or if operations kept failing with it.
import type { Aid } from '../environment/environment.ts';
import { readEnd, withError } from '../environment/process/exits/log-tail.ts';
import type { Effect } from '../history/effects.ts';
import { hasEffect } from '../history/fault-record.ts';
import { hasWrongAnswer } from '../verdict/all-checks.ts';
import type { Crash } from '../verdict/results.ts';
import { isFatalLine, isWarning, type ExitContext } from './fatal-line.ts';
import type { RunOutcome } from './run-experiment.ts';

const ERRORS: Readonly<Record<Aid, RegExp>> = {
  disk: /\b(?:EXDEV|ENOSPC|AtomicMoveNotSupportedException)\b|cross-device link|no space left on device/i,
  // libfaketime makes the deadline of Python's sleep invalid. A child process with Node.js's permission model inherits
  // the runner's clock module, but may not read it.
  clock: /(?<=sleep\(.*\n(?:[ ~^]*\n)?)OSError: \[Errno 22\]|resource: '.*wall-clock-shim\.cjs'/,
};

const RESTARTING: readonly Effect[] = ['stops', 'restarts', 'shuts-down'];

/** How Python, Java, Ruby and Rust report the end of a thread. Python names the error after its trace, and Java before. */
const THREAD_END =
  /(?:^Exception in thread |terminated with exception|panicked at ).*\n(?:Traceback.*\n(?:[ \t].*\n)*.*|(?:(?:[ \t]|Caused by: ).*\n?)+|.*)/gm;

/** Returns the line that contains an error caused by the aid, from the first of these texts that has such an error. */
export function quoteAidError(aid: Aid, texts: readonly string[]): string | undefined {
  for (const text of texts) {
    const at = text.search(ERRORS[aid]);
    if (at >= 0) return text.slice(text.lastIndexOf('\n', at) + 1).split('\n', 1)[0];
  }
  return undefined;
}

/**
 * The errors that can explain the failure of a run. If the system has accepted writes and then given a wrong answer, an
 * error that merely stops the system does not explain that answer.
 */
export function fatalErrorsOf(outcome: RunOutcome, hasWritten: boolean): string[] {
  const { folder, results } = outcome;
  const logs = logsOf(outcome);
  const lasting = lastingErrorsOf(folder);
  if (!hasWritten) return [...lasting, ...logs];
  const ofThreads = logs.flatMap((log) => log.match(THREAD_END) ?? []);
  const crash = results.crashes?.find(({ isAtStart }) => !isAtStart);
  if (crash !== undefined) return hasWrongAnswer(results) ? [] : [fatalErrorOf(crash, outcome)];
  return hasWrongAnswer(results) ? ofThreads : [...ofThreads, ...lasting];
}

/** The logs of the nodes, without the lines that mention an error of the runner's disk only as a warning. */
export function logsOf({ folder, experiment }: RunOutcome): string[] {
  const isKept = (line: string): boolean => !(ERRORS.disk.test(line) && isWarning(line));
  return experiment.nodes.map((node) =>
    readEnd(folder.logFile(node), 0).split('\n').filter(isKept).join('\n'),
  );
}

function fatalErrorOf(crash: Crash, outcome: RunOutcome): string {
  return withError(crash.log, 2)
    .filter((line) => !ERRORS.disk.test(line) || isFatalLine(line, crash.log, contextOf(crash, outcome)))
    .join('\n');
}

function contextOf({ node, time }: Crash, { folder, results }: RunOutcome): ExitContext {
  const { crashes = [], exits = [], faults } = results;
  const before = faults.windows.filter(({ status, from }) => status !== 'skipped' && from <= time);
  const all = [...crashes, ...exits].filter((exit) => exit.node === node);
  const isComplete = !all.some(({ description }) => description.endsWith('are not recorded'));
  const hasRestarted = before.some((fault) => RESTARTING.some((effect) => hasEffect(fault, effect)));
  return {
    log: readEnd(folder.logFile(node), 0),
    quotes: isComplete && hasRestarted ? all.map(({ log }) => log) : undefined,
    // A run without the runner's disk has no power losses, so it would pass whether the disk or the power loss caused
    // the crash.
    hasOtherCause: before.slice(-1).some((fault) => hasEffect(fault, 'loses-unsynced-data')),
  };
}

/** The last error of each function that never succeeded again through one of the nodes. */
function lastingErrorsOf(folder: RunOutcome['folder']): string[] {
  const errors = new Map<string, string>();
  for (const event of folder.history())
    if (event.process !== 'nemesis' && event.type !== 'invoke')
      errors.set(`${event.node} ${event.f}`, event.error ?? '');
  return [...errors.values()];
}
