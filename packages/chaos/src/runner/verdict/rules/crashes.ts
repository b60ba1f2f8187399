import { formatDuration } from '../../../util/temporal.ts';
import type { CheckerResult } from '../../checkers/checker.ts';
import { withError } from '../../environment/process/exits/log-tail.ts';
import { hasEffect } from '../../history/fault-record.ts';
import { startOfInjection } from '../../history/start-of-injection.ts';
import type { FaultWindow } from '../../view/fault-windows.ts';
import type { RunView } from '../../view/run-view.ts';
import type { Crash } from '../results.ts';

const QUOTED_LINES = 3;
/** The strikes of a round overlap, so the last one need not be the cause. */
const NAMED_STEPS = 2;

/** The exits and restarts of nodes that the runner did not cause, in their order. */
export function findCrashes(
  { notes, phases }: RunView,
  kind: 'crash' | 'exit' | 'protocol' = 'crash',
): Crash[] {
  return notes
    .filter((note) => note.kind === kind)
    .map(({ node = '', description, log = [], at, time }) => ({ node, description, log, time: at ?? time }))
    .map((crash) => ({ ...crash, isAtStart: crash.time < (phases.get('main') ?? Infinity) }))
    .sort((a, b) => a.time - b.time);
}

export function describeCrash({ description, time, isAtStart }: Crash): string {
  return `${description}, ${isAtStart ? 'while the system started' : `${formatDuration(time / 1e6)} into the run`}`;
}

/**
 * Adds to the description of a random round or a sequence its last steps before the crash, and the last step that
 * concerned the crashed node.
 */
export function withStrikes(
  faults: readonly FaultWindow[],
  { node, time }: Pick<Crash, 'node' | 'time'>,
): FaultWindow[] {
  return faults.map((fault) => {
    const steps = fault.steps?.filter((step) => step.time <= time) ?? [];
    const own = steps.findLast(({ description }) => description.split(/[\s,]+/).includes(node));
    const named = steps
      .filter((step, at) => step === own || at >= steps.length - NAMED_STEPS)
      .map((step) => `${step.description} at ${formatDuration(step.time / 1e6)}`);
    if (named.length === 0 || (fault.to ?? Infinity) < time) return fault;
    return { ...fault, description: `${named.join(', then ')}, during ${fault.description}` };
  });
}

/** The few lines of the node's log that the summary prints under a crash. */
export function quoteCrash({ log }: Crash): readonly string[] {
  return withError(log, QUOTED_LINES);
}

/** Crashes at the start are excused, because many services exit until their peers are up. */
export function judgeCrashes(view: RunView): CheckerResult {
  const crashes = findCrashes(view).filter(({ isAtStart }) => !isAtStart);
  return resultOf(crashes.map(describeCrash));
}

/** Some systems protect their data by exiting when they notice that their clock is wrong. Only the user knows that. */
export function remarkOnClockGuard(view: RunView): string[] {
  const crash = findCrashes(view).find(({ isAtStart }) => !isAtStart);
  if (crash === undefined || view.run?.depth === undefined || view.run.waived.includes('crashes')) return [];
  const fault = view.faults.all.findLast(
    (one) =>
      hasEffect(one, 'moves-clocks') &&
      startOfInjection(one) <= crash.time &&
      crash.time <= (one.to ?? Infinity),
  );
  if (fault === undefined) return [];
  const [when, excluded] = hasEffect(fault, 'restarts-with-skew')
    ? ['starts with a wrong clock', fault.kind]
    : ['has a wrong clock', 'clock'];
  return [
    `${crash.node} exited during a clock fault. If a node exits by design when it ${when}, give the test \`nemesis: nemesis({ except: ['${excluded}'] })\`. Import \`nemesis\` from @seaworthy/chaos/runner.`,
  ];
}

export function judgeProtocol(view: RunView): CheckerResult | undefined {
  const mistakes = findCrashes(view, 'protocol');
  return mistakes.length === 0 ? undefined : resultOf(mistakes.map(({ description }) => description));
}

function resultOf(violations: readonly string[]): CheckerResult {
  const sentences = violations.map((violation) => ({ sentence: `${violation}.` }));
  return { verdict: violations.length > 0 ? 'invalid' : 'valid', violations: sentences };
}
