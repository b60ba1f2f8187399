// Recognizes the errors that only the runner's disk or clock causes. A program may log such an error and continue. So
// the error counts only if it has ended a process or a thread, or if operations kept failing with it.
import { ChaosError, messageOf } from '../../errors.ts';
import { OF_CLOCK } from '../environment/controls/clock/clock-errors.ts';
import type { Aid, Environment } from '../environment/environment.ts';
import { lastLines, readEnd, withError } from '../environment/process/exits/log-tail.ts';
import type { Assumption } from '../history/assumption.ts';
import { restartsNodes } from '../history/effects.ts';
import { effectsOf, hasEffect } from '../history/fault-record.ts';
import type { Reason } from '../history/reason.ts';
import type { Recorder } from '../history/recorder.ts';
import type { Crash } from '../verdict/results.ts';
import { findCrashes } from '../verdict/rules/crashes.ts';
import type { RunView } from '../view/run-view.ts';
import { isFatalLine, isWarning, type ExitContext } from './fatal-line.ts';

const OTHER_DEVICE = /\b(?:EXDEV|AtomicMoveNotSupportedException)\b|cross-device link/i;
const NO_SPACE = /\bENOSPC\b|no space left on device/i;

const ERRORS: readonly (readonly [Aid, RegExp])[] = [
  ['disk', OTHER_DEVICE],
  ['disk', NO_SPACE],
  ['clock', OF_CLOCK],
];

const NAMES: Readonly<Record<Aid, string>> = {
  disk: "the runner's disk (a separate filesystem for the data)",
  clock: "the runner's clock (libfaketime, or a module for Node.js)",
};

const QUOTE_LENGTH = 400;

/** How Python, Java, Ruby and Rust report the end of a thread. Python names the error after its trace, and Java before. */
const THREAD_END =
  /(?:^Exception in thread |terminated with exception|panicked at ).*\n(?:Traceback.*\n(?:[ \t].*\n)*.*|(?:(?:[ \t]|Caused by: ).*\n?)+|.*)/gm;

/** What a run has found besides violations. */
interface RunProblems {
  readonly assumptions: Assumption[];
  readonly runErrors: Reason[];
}

/** Texts that may contain the error of an aid, and the violations that such an error would explain. */
type Evidence = readonly [texts: readonly string[], excuses: NonNullable<Assumption['excuses']>];

/**
 * The aids that the nodes had. A program that declares `runtime: 'node'` gets the module that controls its clock
 * whichever faults the run has, so that module is not listed.
 */
export function aidsOf({ disks, hasReplacedClocks, system }: Environment): Aid[] {
  const has = { disk: disks?.wereMade, clock: hasReplacedClocks === true && system.runtime !== 'node' };
  return (['disk', 'clock'] as const).filter((aid) => has[aid] === true);
}

/** Each aid has the same name as the group of faults that need it. */
function remedyOfAid(aid: Aid, hasDefaultFaults: boolean): string {
  return hasDefaultFaults
    ? `To test without it, and so without the ${aid} faults, give the test \`nemesis: nemesis({ except: ['${aid}'] })\`. Import \`nemesis\` from @seaworthy/chaos/runner.`
    : `To test without it, remove the faults that need that ${aid} from the test's \`nemesis\`.`;
}

/** Looks for direct evidence that an aid has broken the program. */
export class AidErrors {
  /** The error that ended the run while the system started. */
  startFailure: unknown;
  /** Set if an aid has caused that error. Such a run has results too, which say how to do without the aid. */
  explainsStartFailure = false;
  readonly #hasDefaultFaults: boolean;
  /** By node and function: the error of the latest operation, which is empty if that operation had none. */
  readonly #lasting = new Map<string, string>();

  constructor(recorder: Recorder, hasDefaultFaults: boolean) {
    this.#hasDefaultFaults = hasDefaultFaults;
    recorder.subscribe((event) => {
      if (event.process !== 'nemesis' && event.type !== 'invoke')
        this.#lasting.set(`${event.node} ${event.f}`, event.error ?? '');
    });
  }

  /** Adds the open questions about the aids to a run whose nodes have stopped. */
  explain(run: RunProblems, environment: Environment, view: RunView, neverUp: readonly string[]): void {
    const hasStarted = this.startFailure === undefined;
    // A node that the environment has started again without an aid shows nothing about the aid if it failed again.
    for (const { text, without } of hasStarted && neverUp.length === 0 ? (environment.caveats ?? []) : [])
      if (without !== undefined) {
        const remedy = remedyOfAid(without, this.#hasDefaultFaults);
        run.assumptions.push({ code: 'without_aid', message: `${text}.`, remedy });
      }
    const question = this.#find(environment, view, neverUp);
    if (question === undefined) return;
    run.assumptions.push(question);
    this.explainsStartFailure = !hasStarted;
    if (!hasStarted) run.runErrors.push({ code: 'run_failed', message: messageOf(this.startFailure) });
  }

  /** The open question that the first error of an aid raises, if there is one. */
  #find(environment: Environment, view: RunView, neverUp: readonly string[]): Assumption | undefined {
    const hasDefaultFaults = this.#hasDefaultFaults;
    const aids = aidsOf(environment);
    if (aids.length === 0) return undefined;
    // A test that chooses its faults may fill the disk on purpose.
    const errors = ERRORS.filter(
      ([aid, error]) => aids.includes(aid) && (hasDefaultFaults || error !== NO_SPACE),
    );
    for (const [texts, excuses] of this.#evidenceOf(environment, view, neverUp))
      for (const [aid, error] of errors) {
        const quote = quoteError(error, texts);
        if (quote === undefined) continue;
        const larger =
          error === NO_SPACE ? ' If the system only needs more space, raise `diskSize` instead.' : '';
        return {
          code: 'without_aid',
          message: `The system failed with an error that ${NAMES[aid]} causes: "${quote}".`,
          remedy: remedyOfAid(aid, hasDefaultFaults) + larger,
          excuses,
        };
      }
    return undefined;
  }

  /**
   * If the system has accepted writes and then given a wrong answer, an error that merely stops the system does not
   * explain that answer. Only the end of a thread does, since the process then continues without a part of itself.
   */
  #evidenceOf(environment: Environment, view: RunView, neverUp: readonly string[]): Evidence[] {
    const { startFailure } = this;
    const logs = environment.nodes.map(({ id }) => withoutWarnings(logOf(id, environment)));
    const ofThreads = logs.flatMap((log) => log.match(THREAD_END) ?? []);
    if (startFailure !== undefined) return [[[errorOfStart(startFailure), ...ofThreads], 'any violation']];
    const { service, succeeded, phases } = view;
    if (!phases.has('main')) return [];
    const lasting = [...this.#lasting.values()];
    if (service.hasWrites ? !service.hasAnsweredWrite : succeeded === 0)
      return [[[...lasting, ...logs], 'any violation']];
    const crash = findCrashes(view).find(({ isAtStart }) => !isAtStart);
    if (crash !== undefined) return [[[fatalErrorOf(crash, view, environment)], 'an outage']];
    const ofAbsent = neverUp.map((node) => errorIn(lastLines(logOf(node, environment))));
    return [
      [ofThreads, 'any violation'],
      [[...lasting, ...ofAbsent], 'an outage'],
    ];
  }
}

function logOf(node: string, environment: Environment): string {
  return readEnd(environment.logFile(node), environment.logStart?.(node) ?? 0);
}

/** The line with the error, from the first of these texts that has one. */
function quoteError(error: RegExp, texts: readonly string[]): string | undefined {
  const text = texts.find((one) => error.test(one));
  const line = text?.slice(text.lastIndexOf('\n', text.search(error)) + 1).split('\n', 1)[0];
  return line?.trim().slice(0, QUOTE_LENGTH);
}

function isOfDisk(line: string): boolean {
  return OTHER_DEVICE.test(line) || NO_SPACE.test(line);
}

/** Removes the lines that mention an error of the runner's disk only as a warning. */
function withoutWarnings(log: string): string {
  return log
    .split('\n')
    .filter((line) => !(isOfDisk(line) && isWarning(line)))
    .join('\n');
}

/**
 * The lines of a failed start, without the errors of the disk that the program survived. A start can fail for many other
 * reasons, so such an error must be marked as fatal, or be the program's last words.
 */
function errorIn(lines: readonly string[]): string {
  const context = { log: lines.join('\n'), quotes: undefined, hasOtherCause: true };
  return lines.filter((line) => !isOfDisk(line) || isFatalLine(line, lines, context)).join('\n');
}

/** The message of a failed start quotes the log of the node that failed, indented under its first line. */
function errorOfStart(failure: unknown): string {
  if (failure instanceof ChaosError && ['bad_arguments', 'bad_test'].includes(failure.code)) return '';
  return errorIn(messageOf(failure).split(/\n(?: {2})?/));
}

function fatalErrorOf(crash: Crash, view: RunView, environment: Environment): string {
  const context = contextOf(crash, view, logOf(crash.node, environment));
  return withError(crash.log, 2)
    .filter((line) => !isOfDisk(line) || isFatalLine(line, crash.log, context))
    .join('\n');
}

function contextOf({ node, time }: Crash, view: RunView, log: string): ExitContext {
  const before = view.faults.all.filter(({ status, from }) => status !== 'skipped' && from <= time);
  const all = [...findCrashes(view), ...findCrashes(view, 'exit')].filter((exit) => exit.node === node);
  const isComplete = !all.some(({ description }) => description.endsWith('are not recorded'));
  const hasRestarted = before.some((fault) => restartsNodes(effectsOf(fault)));
  return {
    log,
    quotes: isComplete && hasRestarted ? all.map((exit) => exit.log) : undefined,
    // A run without the runner's disk has no power losses, so it would pass whether the disk or the power loss caused
    // the crash.
    hasOtherCause: before.slice(-1).some((fault) => hasEffect(fault, 'loses-unsynced-data')),
  };
}
