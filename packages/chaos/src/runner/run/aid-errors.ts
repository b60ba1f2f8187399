// The errors of a node that only the runner's disk or clock causes. A program may log one and go on, so it counts only where it
// has ended a process, a thread or the operations.
import type { Aid } from '../environment/environment.ts';
import { readEnd, withError } from '../environment/process/exits/log-tail.ts';
import { hasWrongAnswer } from '../verdict/all-checks.ts';
import type { RunOutcome } from './run-experiment.ts';

const ERRORS: Readonly<Record<Aid, RegExp>> = {
  disk: /\b(?:EXDEV|ENOSPC|AtomicMoveNotSupportedException)\b|cross-device link|no space left on device/i,
  // libfaketime makes the deadline of Python's sleep invalid.
  clock: /(?<=sleep\(.*\n(?:[ ~^]*\n)?)OSError: \[Errno 22\]/,
};

/** How Python, Java, Ruby and Rust report the end of a thread, up to the first unindented line after its trace. */
const THREAD_END =
  /(?:^Exception in thread |terminated with exception|panicked at ).*\n(?:Traceback.*\n)?(?:[ \t].*\n)*.*/gm;

/** The line of the first of these texts that has an error of the aid. */
export function quoteAidError(aid: Aid, texts: readonly string[]): string | undefined {
  for (const text of texts) {
    const at = text.search(ERRORS[aid]);
    if (at >= 0) return text.slice(text.lastIndexOf('\n', at) + 1).split('\n', 1)[0];
  }
  return undefined;
}

/** The errors that can explain the failure of a run. Those that only stop a system explain no wrong answer of one that has taken writes. */
export function fatalErrorsOf(outcome: RunOutcome, hasWritten: boolean): string[] {
  const { folder, results } = outcome;
  const logs = logsOf(outcome);
  const lasting = lastingErrorsOf(folder);
  if (!hasWritten) return [...lasting, ...logs];
  const ofThreads = logs.flatMap((log) => log.match(THREAD_END) ?? []);
  const crash = results.crashes?.find(({ isAtStart }) => !isAtStart);
  if (crash !== undefined) return hasWrongAnswer(results) ? [] : [withError(crash.log, 2).join('\n')];
  return hasWrongAnswer(results) ? ofThreads : [...ofThreads, ...lasting];
}

export function logsOf({ folder, experiment }: RunOutcome): string[] {
  return experiment.nodes.map((node) => readEnd(folder.logFile(node), 0));
}

/** The errors of the functions that never succeeded again through some node. */
function lastingErrorsOf(folder: RunOutcome['folder']): string[] {
  const errors = new Map<string, string>();
  for (const event of folder.history())
    if (event.process !== 'nemesis' && event.type !== 'invoke')
      errors.set(`${event.node} ${event.f}`, event.error ?? '');
  return [...errors.values()];
}
