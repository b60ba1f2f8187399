import { nearest } from '@seaworthy/client/internal';

import type { Assumption } from '../history/assumption.ts';
import type { FaultRecord } from '../history/event.ts';
import { aimsAtLeader, hasEffect } from '../history/fault-record.ts';
import type { Reason, ReasonCode } from '../history/reason.ts';
import { ONLY_JAVASCRIPT } from '../nemesis/faults/clock/clock-coverage.ts';
import { FAULTS } from '../nemesis/faults/index.ts';
import { isPartition, showsNoTraffic } from '../nemesis/faults/network/partition-evidence.ts';
import type { FaultWindow } from '../view/fault-windows.ts';
import type { RunView } from '../view/run-view.ts';
import { attemptsByName } from './required-names.ts';

/** The minimum of faults and operations that makes a run conclusive. */
export interface RunRequirements {
  /**
   * The kinds of faults, or groups of kinds, that must each have taken effect. For example, `clock` is also satisfied
   * by `clock-jump`.
   */
  readonly nemeses: readonly string[];
  /** This many operations must have succeeded, and at least one. */
  readonly minOperations: number;
}

/** For each required name, the faults that were attempts to inject it. */
type Attempts = ReadonlyMap<string, readonly FaultWindow[]>;

/**
 * The reasons why a run without anomalies is still inconclusive. A cluster that no fault affected, or that was hardly
 * used, may have any bug. Empty if the run is conclusive.
 */
export function findInconclusiveReasons(
  view: RunView,
  { nemeses, minOperations }: RunRequirements,
  elections: number,
): Reason[] {
  const required = attemptsByName(nemeses, view.faults.all);
  const as = (code: ReasonCode, messages: readonly string[]): Reason[] =>
    messages.map((message) => ({ code, message }));
  return [
    ...as('too_few_operations', findLackingOperations(view, minOperations)),
    ...as('fault_without_effect', findLackingFaults(view, required)),
    ...as('partition_without_effect', findVainPartitions(view, required, elections)),
  ];
}

/**
 * A requested clock fault that found nothing counts only if it moved the clock that the program reads. A random round
 * is exempt, because clock jumps are only one of its kinds of strikes.
 */
export function assumptionOfClocks({ faults }: RunView, { nemeses }: RunRequirements): Assumption[] {
  const [remedy] = [...attemptsByName(nemeses, faults.all).values()]
    .flat()
    .filter((fault) => fault.status === 'installed' && !hasEffect(fault, 'overlaps-at-random'))
    .flatMap(({ findings }) => findings?.partialClocks ?? []);
  const message = `The requested clock faults found nothing, but ${ONLY_JAVASCRIPT}.`;
  return remedy === undefined ? [] : [{ code: 'partial_clocks', message, remedy }];
}

function findLackingOperations(view: RunView, minOperations: number): string[] {
  const reasons: string[] = [];
  // The closing note has the full count, whereas the command `check` reads only one of the two files of operations.
  const succeeded = view.end?.succeeded ?? view.succeeded;
  if (succeeded === 0) reasons.push('no operation succeeded');
  else if (succeeded < minOperations)
    reasons.push(
      `only ${succeeded} operations succeeded, but at least ${minOperations} are needed; if the system is that slow, lower --rate or --min-operations`,
    );
  for (const [f, { ok, fail, info }] of Object.entries(view.operations().byFunction)) {
    if (ok > 0) continue;
    const error = view.mostCommonError(f);
    const advice =
      f === 'cas' && succeeded > 0
        ? '; if the store has no compare-and-set, give the workload kv or register the option `cas: false`'
        : '';
    reasons.push(
      `${f} never succeeded in ${fail + info} attempts${error === undefined ? '' : `; most often: ${error}`}${advice}`,
    );
  }
  return reasons;
}

function findLackingFaults({ faults }: RunView, required: Attempts): string[] {
  const reasons: string[] = [];
  if (required.size > 0 && faults.installed.length === 0)
    reasons.push('no fault had a visible effect, so the cluster was not tested');
  for (const [name, attempts] of required) {
    const why = whyNoEffect(name, attempts, faults.all);
    if (why !== undefined) reasons.push(`the requested fault ${name} never took effect: ${why}`);
  }
  return reasons;
}

function findVainPartitions(
  { faults: { all }, leaderTerms }: RunView,
  required: Attempts,
  elections: number,
): string[] {
  const reasons: string[] = [];
  // If the nodes never talk to each other, the nemesis drops the partitions that the test did not ask for by name.
  const isLeftOut = (fault: FaultRecord): boolean =>
    fault.effects !== undefined && !required.has(fault.kind) && showsNoTraffic(fault);
  const partitions = all.filter(
    (fault) => isPartition(fault) && fault.status !== 'skipped' && !isLeftOut(fault),
  );
  if (partitions.length > 0 && partitions.every((fault) => fault.findings?.goesPast === true))
    reasons.push(
      partitions.every((fault) => fault.findings?.noTraffic === true)
        ? 'the nodes communicated around the blocked links or did not communicate at all, so there was no partition; if they never talk to each other, leave out the partitions'
        : 'the nodes communicated around the blocked links, so there was no partition',
    );
  else {
    // Earlier partitions were recorded as installed, but the nodes may have bypassed them by the same path.
    const bypassed = partitions.find((fault) => fault.findings?.bypassed === true);
    if (bypassed !== undefined)
      reasons.push(`no partition counts, since ${bypassed.reason ?? 'one was bypassed'}`);
  }
  for (const fault of all)
    if (fault.findings?.leadsAsBefore === true)
      reasons.push(
        `the partitioned leader ${fault.nodes.join(', ')} kept leading, so the partitions had no effect`,
      );
  const changes = Math.max(elections, leaderTerms.length);
  if (changes < 2 && all.some((fault) => needsElection(fault, all)))
    reasons.push('the leader was partitioned away, but no other leader was elected');
  return reasons;
}

/** Whether a fault disabled the leader for so long that a new leader must have been elected. */
function needsElection(fault: FaultWindow, windows: readonly FaultWindow[]): boolean {
  const { status, from, to } = fault;
  const { keepsRole, successor } = fault.findings ?? {};
  // A system without failover keeps its primary, even if the primary is completely cut off.
  if (!aimsAtLeader(fault) || status !== 'installed' || keepsRole === true || successor !== undefined)
    return false;
  // Another fault may have left the other nodes without a majority.
  return !windows.some(
    (other) =>
      other !== fault &&
      other.status !== 'skipped' &&
      other.from < (to ?? Infinity) &&
      from < (other.to ?? Infinity),
  );
}

/** Undefined if a fault of that name took effect. */
function whyNoEffect(
  name: string,
  attempts: readonly FaultWindow[],
  windows: readonly FaultWindow[],
): string | undefined {
  if (attempts.some(({ status }) => status === 'installed')) return undefined;
  if (attempts.length > 0)
    return [...new Set(attempts.map(({ reason, status }) => reason ?? status))].join('; ');
  const recorded = windows.map(({ kind }) => kind);
  const builtIn = FAULTS.map(({ fault }) => fault.name);
  if (builtIn.includes(name)) return 'it was never injected';
  const similar = nearest(name, [...recorded, ...builtIn]);
  return `no fault of this kind was recorded (the nearest known one is ${JSON.stringify(similar)})`;
}
