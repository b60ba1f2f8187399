// The rule `assertions`: no node logged a forbidden line, and no assertion in its code failed.
import { formatDuration } from '../../../util/temporal.ts';
import type { CheckerResult, CheckerViolation } from '../../checkers/checker.ts';
import type { AssertionCoverage } from '../../history/run-notes.ts';
import { startOfInjection } from '../../history/start-of-injection.ts';
import type { FaultWindow } from '../../view/fault-windows.ts';
import type { RunView } from '../../view/run-view.ts';
import { versionsAt } from '../../view/versions.ts';
import { locateMoment, type Location } from '../locate-violations.ts';
import { withStrikes } from './crashes.ts';

/** A large program has hundreds of assertions that one run does not meet. */
const LISTED = 20;

/** Undefined if the system has no assertions. */
export function judgeAssertions(view: RunView): CheckerResult | undefined {
  const violations = findFailures(view).map(({ node, description, assertion, time }): CheckerViolation => {
    const calm = faultsAt(view, time).length === 0 ? ', with no fault in force' : '';
    const version = versionsAt(view, time).find((one) => one.node === node);
    const on = version === undefined ? '' : `, on version ${version.name}`;
    const sentence = `${description}${on}, ${formatDuration(time / 1e6)} into the run${calm}.`;
    return { sentence, name: assertion, period: { from: time, to: time } };
  });
  if (violations.length > 0) return { verdict: 'invalid', violations };
  const all = coverageOf(view);
  const losses = all.flatMap((coverage) => coverage.losses);
  if (losses.length > 0) return { verdict: 'unknown', violations, reason: losses.join('; ') };
  return all.length > 0 ? { verdict: 'valid', violations } : undefined;
}

/** In the order of the rule's violations. Each names the faults in force, or else the last faults before it. */
export function locateAssertions(view: RunView): Location[] {
  return findFailures(view).map((failure) => {
    const faults = withStrikes(faultsAt(view, failure.time), failure);
    const location = locateMoment(failure.time, view.faults.all);
    return faults.length === 0 ? location : { ...location, faults, areInForce: true };
  });
}

/** How many of the assertions that should hold at some time did, and a phrase for each that did not. */
export function describeCoverage(view: RunView): { readonly met: number; readonly unmet: string[] } {
  const { logs, sdk } = view.end?.assertions ?? {};
  const ofSdk = sdk?.unmet ?? [];
  const more = `${ofSdk.length - LISTED} more assertions, which the last line of history.jsonl lists`;
  return {
    met: (logs?.met ?? 0) + (sdk?.met ?? 0),
    unmet: [...(logs?.unmet ?? []), ...ofSdk.slice(0, LISTED), ...(ofSdk.length > LISTED ? [more] : [])],
  };
}

function coverageOf({ end }: RunView): AssertionCoverage[] {
  return [end?.assertions?.logs ?? [], end?.assertions?.sdk ?? []].flat();
}

function findFailures({
  notes,
}: RunView): { node: string; assertion: string; description: string; time: number }[] {
  return notes
    .filter(({ kind }) => kind === 'assertion')
    .map(({ node = '', assertion = '', description, at, time }) => ({
      node,
      assertion,
      description,
      time: at ?? time,
    }))
    .sort((a, b) => a.time - b.time);
}

function faultsAt({ faults }: RunView, time: number): FaultWindow[] {
  return faults.all.filter(
    (fault) =>
      fault.status !== 'skipped' && startOfInjection(fault) <= time && time <= (fault.to ?? Infinity),
  );
}
