// Judges the outages of a run, which `view/outages.ts` defines.
import { sum } from '../../../util/sum.ts';
import { formatDuration } from '../../../util/temporal.ts';
import type { CheckerResult, CheckerViolation } from '../../checkers/checker.ts';
import { isReplicated } from '../../history/application.ts';
import type { Assumption } from '../../history/assumption.ts';
import type { RunStart } from '../../history/run-notes.ts';
import { ENOUGH_FAILURES, type Outage, type Period } from '../../view/outages.ts';
import type { RunView } from '../../view/run-view.ts';
import { describeOutage } from './describe-outage.ts';
import { unlessGuessed } from './liveness.ts';

/**
 * Outages are notable once they add up to this time. A shorter outage counts towards that total only if it lasted
 * until its fault was healed.
 */
const NOTABLE_MS = 5000;
/** An election with a split vote takes up to this many election timeouts. */
const ELECTION_TIMEOUTS = 4;

/** Undefined if the test promises no availability. The share of operations is known only at the end of a whole run. */
export function judgeAvailability(view: RunView, run: RunStart): CheckerResult | undefined {
  const { tolerates = 0 } = run;
  const share = view.phases.has('last look') ? run.availability : undefined;
  if (!promisesService(run) && share === undefined) return undefined;
  const outages = longestFirst(
    view,
    view.outages.until(view.last.time).flatMap((one) => violationsIn(view, one)),
  );
  const violations = [
    ...outages.map((outage) => ({
      sentence: `no write succeeded for ${describeOutage(view, outage)}, although the test says \`tolerates: ${tolerates}\`.`,
      period: { from: outage.from, to: outage.to },
    })),
    ...findShortfall(view, share ?? 0),
  ];
  const doubt =
    violations.length > 0 ? undefined : (findDoubtOfStalls(view, share ?? 0) ?? findDoubtOfTolerance(view));
  if (doubt !== undefined) return { verdict: 'unknown', violations, reason: doubt };
  const result = { verdict: violations.length > 0 ? 'invalid' : 'valid', violations } as const;
  return violations.length > outages.length ? result : unlessGuessed(view, result);
}

/** `tolerates: 0` still promises that the system serves while nothing is wrong. */
function promisesService(run: RunStart | undefined): boolean {
  if (run?.tolerates === undefined || run.waived.includes('liveness')) return false;
  return run.tolerates > 0 || run.demandsService;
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

/**
 * A fault may end before the system has had `recoveryMs` for its failover, as the steps of a sequence do. That proves no
 * violation. But unless the system has served without those nodes at another time, it has not kept its promise either.
 */
function findDoubtOfTolerance(view: RunView): string | undefined {
  const { tolerates = 0, demandsService = false } = view.run ?? {};
  if (!demandsService || !promisesService(view.run)) return undefined;
  const periods = view.outages
    .until(view.last.time)
    .flat()
    .filter((part) => isDueTo(view, part, tolerates))
    .filter(({ absent, failures }) => failures > 0 && !view.outages.hasServedWithout(absent));
  const failures = sum(periods.map((part) => part.failures));
  if (failures < ENOUGH_FAILURES || totalOf(view, periods) < Math.max(NOTABLE_MS, electionMsOf(view)))
    return undefined;
  return `the test says \`tolerates: ${tolerates}\`, but no write succeeded for ${describeAll(view, periods)}, and the faults ended too soon to prove a violation; add the fault \`kill\`, which lasts until a write succeeds, or lower \`tolerates\``;
}

/** Remarks on the outages that neither violate `tolerates` nor raise the question of it. */
export function remarkOnOutages(view: RunView): string[] {
  if (assumptionOfTolerance(view).length > 0) return [];
  const allowed = view.outages.until(view.last.time).filter((one) => violationsIn(view, one).length === 0);
  return describeNotable(view, allowed);
}

/** Only the user knows whether the system must serve while a minority of its nodes has failed. */
export function assumptionOfTolerance(view: RunView): Assumption[] {
  const { run } = view;
  if (run?.demandsService !== true || run.tolerates !== undefined || run.waived.includes('liveness'))
    return [];
  // A run without any accepted write is inconclusive for a more basic reason, which `tolerates` would not remove.
  if (view.service.writes.takenAt < 0) return [];
  const outages = view.outages.until(view.last.time).flatMap((outage) => partsWithReplicas(view, outage));
  const most = Math.floor((run.nodes.length - 1) / 2);
  const remedy =
    most === 0
      ? 'If the system may stop taking writes after a failure, give the test `tolerates: 0`.'
      : 'Give the test `tolerates: 1` if the system must take writes while one node has failed, or `tolerates: 0` if it need not. The flag is --tolerates.';
  return describeNotable(view, outages).map((message) => ({ code: 'undeclared_tolerance', message, remedy }));
}

/** One sentence, or none if the outages are too short. An outage that lasts `recoveryMs` or longer is always notable. */
function describeNotable(view: RunView, outages: readonly Outage[]): string[] {
  const { nodes = [], recoveryMs = Infinity } = view.run ?? {};
  const isNoElection = (part: Period): boolean =>
    lengthOf(view, part) >= Math.max(electionMsOf(view), part.isUnrecovered ? 0 : NOTABLE_MS);
  const isOfMinority = (part: Period): boolean =>
    isDueTo(view, part, Math.floor((nodes.length - 1) / 2)) && hasReplicas(view, part);
  const notableIn = (outage: Outage): Period[] =>
    joined(outage).some((whole) => whole.hasMajority && lengthOf(view, whole) >= recoveryMs)
      ? joined(outage)
      : outage.filter((part) => isOfMinority(part) && isNoElection(part));
  const notable = outages.flatMap(notableIn).filter(hasEnoughFailures);
  if (notable.length === 0 || totalOf(view, notable) < Math.min(NOTABLE_MS, recoveryMs)) return [];
  const start = view.application === undefined ? 'While most nodes could reach each other, no' : 'No';
  return [`${start} write succeeded for ${describeAll(view, notable)}.`];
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
  const { tolerates = 0, recoveryMs = Infinity } = view.run ?? {};
  if (!promisesService(view.run)) return [];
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

/** What remains of an outage without the periods in which the only node of a service was affected. */
function partsWithReplicas(view: RunView, outage: Outage): Outage[] {
  const at = outage.findIndex((period) => !hasReplicas(view, period));
  return at < 0 ? [outage] : [outage.slice(0, at), ...partsWithReplicas(view, outage.slice(at + 1))];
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

function totalOf(view: RunView, periods: readonly Period[]): number {
  return sum(periods.map((period) => lengthOf(view, period)));
}

function electionMsOf({ run }: RunView): number {
  return run?.leadership === 'fixed' ? 0 : ELECTION_TIMEOUTS * (run?.electionTimeoutMs ?? 0);
}

function describeAll(view: RunView, periods: readonly Period[]): string {
  const longest = describeOutage(view, longestFirst(view, periods)[0] as Period);
  if (periods.length === 1) return longest;
  return `${formatDuration(totalOf(view, periods))} in total, the longest time for ${longest}`;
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
