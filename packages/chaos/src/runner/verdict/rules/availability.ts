// Judges the outages of a run, which `view/outages.ts` defines.
import { formatDuration } from '../../../util/temporal.ts';
import type { CheckerResult, CheckerViolation } from '../../checkers/checker.ts';
import { isReplicated } from '../../history/application.ts';
import { displayText } from '../../history/display-text.ts';
import type { RunStart } from '../../history/run-notes.ts';
import { ENOUGH_FAILURES, type Outage, type Period } from '../../view/outages.ts';
import type { RunView } from '../../view/run-view.ts';
import { unlessGuessed } from './liveness.ts';

/**
 * Outages get a remark once they add up to this time. A shorter outage counts towards that total only if it lasted
 * until its fault was healed.
 */
const NOTABLE_MS = 5000;
/** An election with a split vote takes up to this many election timeouts. */
const ELECTION_TIMEOUTS = 4;

/** Undefined if the test promises no availability. The share of operations is known only at the end of a whole run. */
export function judgeAvailability(view: RunView, run: RunStart): CheckerResult | undefined {
  const { tolerates = 0, waived } = run;
  const share = view.phases.has('last look') ? run.availability : undefined;
  if ((tolerates === 0 || waived.includes('liveness')) && share === undefined) return undefined;
  const outages = longestFirst(
    view,
    view.outages.until(view.last.time).flatMap((one) => violationsIn(view, one)),
  );
  const violations = [
    ...outages.map((outage) => ({
      sentence: `no write succeeded for ${describe(view, outage)}, although the test says \`tolerates: ${tolerates}\`.`,
      period: { from: outage.from, to: outage.to },
    })),
    ...findShortfall(view, share ?? 0),
  ];
  const doubt = violations.length > 0 ? undefined : findDoubtOfStalls(view, share ?? 0);
  if (doubt !== undefined) return { verdict: 'unknown', violations, reason: doubt };
  const result = { verdict: violations.length > 0 ? 'invalid' : 'valid', violations } as const;
  return violations.length > outages.length ? result : unlessGuessed(view, result);
}

/**
 * A synchronous client blocks the runner for as long as the system does not answer, so a stall of the runner may be the
 * effect of an outage and not its cause. Returns a reason for UNKNOWN if the verdict depends on whether the stall was
 * cause or effect. A single stall within an outage is assumed to be a coincidence.
 */
function findDoubtOfStalls(view: RunView, share: number): string | undefined {
  if (view.stalls.total === 0) return undefined;
  const remedy = 'use a client that does not block the event loop, or a less busy machine';
  const lengthMs = ({ from, to }: Period): number => (to - from - view.stalls.longestWithin(from, to)) / 1e6;
  const [outage] = view.outages.until(view.last.time).flatMap((one) => violationsIn(view, one, lengthMs));
  if (outage !== undefined)
    return `no write succeeded for ${formatDuration((outage.to - outage.from) / 1e6)} (starting at ${formatDuration(outage.from / 1e6)}), but the runner itself stalled repeatedly during that time; ${remedy}`;
  const { ok, fail, info } = view.operations();
  if (view.stalledFailures === 0 || ok / (ok + fail + info) >= share) return undefined;
  return `too few operations succeeded, but ${view.stalledFailures} of the unsuccessful ones ran while the runner itself was stalled; ${remedy}`;
}

/** An outage that lasts `recoveryMs` or longer always gets a remark, unless it is reported as a violation. */
export function remarkOnOutages(view: RunView): string[] {
  const { nodes = [], recoveryMs = Infinity, tolerates, leadership, electionTimeoutMs = 0 } = view.run ?? {};
  const electionMs = leadership === 'fixed' ? 0 : ELECTION_TIMEOUTS * electionTimeoutMs;
  const isNoElection = (part: Period): boolean =>
    lengthOf(view, part) >= Math.max(electionMs, part.isUnrecovered ? 0 : NOTABLE_MS);
  const isOfMinority = (part: Period): boolean =>
    isDueTo(view, part, Math.floor((nodes.length - 1) / 2)) && hasReplicas(view, part);
  const notableIn = (outage: Outage): Period[] =>
    joined(outage).some((whole) => whole.hasMajority && lengthOf(view, whole) >= recoveryMs)
      ? joined(outage)
      : outage.filter((part) => isOfMinority(part) && isNoElection(part));
  const allowed = view.outages.until(view.last.time).filter((one) => violationsIn(view, one).length === 0);
  const outages = longestFirst(view, allowed.flatMap(notableIn).filter(hasEnoughFailures));
  const totalMs = outages.reduce((all, one) => all + lengthOf(view, one), 0);
  const [longest] = outages;
  if (longest === undefined || totalMs < Math.min(NOTABLE_MS, recoveryMs)) return [];
  const hasAdvice = tolerates === undefined && longest.faults.length > 0 && isOfMinority(longest);
  const advice = hasAdvice ? ' To make such an outage a violation, give the test `tolerates: 1`.' : '';
  const total = outages.length === 1 ? '' : `${formatDuration(totalMs)} in total. The longest outage lasted `;
  return [
    `${view.application === undefined ? 'While most nodes could reach each other, no' : 'No'} write succeeded for ${total}${describe(view, longest)}.${advice}`,
  ];
}

/** Remarks on a long stall, because it explains timeouts and a gap in the report. */
export function remarkOnRunnerStalls({ stalls }: RunView): string[] {
  const totalMs = stalls.total / 1e6;
  if (totalMs < NOTABLE_MS) return [];
  return [
    `The runner itself stalled for ${formatDuration(totalMs)}, because its event loop was blocked or its process did not run. That time does not count against the system.`,
  ];
}

/**
 * A system that tolerates failures gets `recoveryMs` for a failover, as for any recovery. That time is counted from the
 * start of the outage, for as long as no more nodes have failed in total than the system tolerates. After that, it is
 * counted separately for each period of the outage.
 */
function violationsIn(
  view: RunView,
  outage: Outage,
  lengthMs = (part: Period): number => lengthOf(view, part),
): Period[] {
  const { tolerates = 0, recoveryMs = Infinity, waived = [] } = view.run ?? {};
  if (tolerates === 0 || waived.includes('liveness')) return [];
  const start = outage.filter(({ failedSinceWrite = Infinity }) => failedSinceWrite <= tolerates);
  const isViolation = (part: Period): boolean =>
    lengthMs(part) >= recoveryMs && hasEnoughFailures(part) && isDueTo(view, part, tolerates);
  const whole = joined(start).filter(isViolation);
  return [...whole, ...outage.slice(whole.length > 0 ? start.length : 0).filter(isViolation)];
}

/** Merges consecutive periods into one. */
function joined(periods: Outage): Period[] {
  const [first, last] = [periods[0], periods.at(-1)];
  if (first === undefined || last === undefined) return [];
  const faults = [...new Set(periods.flatMap((period) => period.faults))];
  const failures = periods.reduce((all, period) => all + period.failures, 0);
  const failedNodes = last.failedSinceWrite ?? (first === last ? last.failedNodes : undefined);
  return [{ ...last, from: first.from, faults, failures, failedNodes }];
}

/**
 * Whether at most `most` nodes had failed, and nothing else was wrong. A fault that is still active is assumed to have
 * an effect, because its evidence is collected only at its end.
 */
function isDueTo(
  { faults }: RunView,
  { faults: ids, failedNodes = Infinity }: Period,
  most: number,
): boolean {
  const hasEffect = (id: string): boolean =>
    faults.get(id)?.status === 'installed' || faults.active.some((fault) => fault.id === id);
  return failedNodes <= most && ids.every(hasEffect);
}

/** False if a fault affected the only node of a service, since no replica can take over then. */
function hasReplicas({ application, faults }: RunView, period: Period): boolean {
  const single =
    application?.services.filter((service) => !isReplicated(service)).flatMap(({ nodes }) => nodes) ?? [];
  return period.faults.every((id) => !faults.get(id)?.nodes.some((node) => single.includes(node)));
}

function hasEnoughFailures({ failures }: Period): boolean {
  return failures >= ENOUGH_FAILURES;
}

/** Time in which the runner was stalled does not count. */
function lengthOf({ stalls }: RunView, { from, to }: Period): number {
  return stalls.runningMs(from, to);
}

function longestFirst(view: RunView, periods: readonly Period[]): Period[] {
  return periods.toSorted((a, b) => lengthOf(view, b) - lengthOf(view, a));
}

function describe(view: RunView, outage: Period): string {
  const causes = outage.faults.map((id) => displayText(view.faults.get(id)?.description ?? id));
  const cause = causes.length === 0 ? 'while no fault was active' : `with ${causes.join(' and ')}`;
  return `${formatDuration(lengthOf(view, outage))} (starting at ${formatDuration(outage.from / 1e6)}) ${cause}`;
}

/** A violation if less than this share of the operations succeeded. */
function findShortfall(view: RunView, share: number): CheckerViolation[] {
  const { ok, fail, info } = view.operations();
  const all = ok + fail + info - view.stalledFailures;
  if (view.firstFailure === undefined || ok / all >= share) return [];
  const { index, f, node, error = 'no reason given' } = view.firstFailure;
  const demanded = share === 1 ? 'all' : `${Number((100 * share).toPrecision(6))} %`;
  const sentence = `${ok} of ${all} operations succeeded, but ${demanded} must succeed. The first unsuccessful operation was a ${f}${node === undefined ? '' : ` on ${node}`}: ${error}.`;
  return [{ sentence, operations: [index] }];
}
