import type { CheckerResult } from '../../checkers/checker.ts';
import type { RunStart } from '../../history/run-notes.ts';
import { describeUntestedClocks } from '../../nemesis/faults/clock/clock-coverage.ts';
import { isPartition } from '../../nemesis/faults/network/partition-evidence.ts';
import { countGoals, describeUnmet } from '../../nemesis/planning/unmet-goals.ts';
import type { RunView } from '../../view/run-view.ts';
import { isVersionChange } from '../../view/versions.ts';
import { HELD_THROUGH_FAULTS } from '../../workloads/lock/lock-exposure.ts';
import type { CheckReport, Exposure } from '../results.ts';
import { countFailovers } from '../timeline.ts';
import { describeCoverage } from './assertions.ts';
import { describeUntestedVersions } from './upgrade.ts';

const NAMED_KINDS = 3;

/**
 * Checks that some fault could have destroyed data. A fault before the first write or after the last operation cannot
 * destroy anything whose loss the run would notice.
 */
export function judgeExposure({
  service: { firstWriteAt },
  faults: { installed },
}: RunView): CheckerResult | undefined {
  if (installed.length === 0) return undefined;
  if (firstWriteAt === undefined || installed.some(({ to }) => firstWriteAt < (to ?? Infinity)))
    return { verdict: 'valid', violations: [] };
  const reason =
    'every fault was over before the first write succeeded; let the workload write from the start, or raise the time limit';
  return { verdict: 'unknown', violations: [], reason };
}

/** What a run exercised, and what it did not. `rules`: the reports of the rules that were not waived. */
export function describeExposure(view: RunView, run: RunStart, rules: readonly CheckReport[]): Exposure {
  const exposure = { exercised: [] as string[], notExercised: [] as string[] };
  const add = (count: number, what: string, lack: string | undefined): void => {
    if (count > 0) exposure.exercised.push(what);
    else if (lack !== undefined) exposure.notExercised.push(lack);
  };
  const lack = (nodes: readonly string[], what: string): void => {
    if (nodes.length > 0) exposure.notExercised.push(`${what} ${nodes.join(', ')}`);
  };
  const installed = view.faults.installed.filter((fault) => !isVersionChange(fault));
  const hit = new Set(installed.flatMap(({ nodes }) => nodes));
  const services = view.application?.services.filter(({ nodes }) => nodes.some((node) => hit.has(node)));
  const victims = services === undefined ? plural(hit.size, 'node') : plural(services.length, 'service');
  add(hit.size || installed.length, `faults on ${victims}`, 'faults');
  if (installed.length > 0) {
    const failovers = countFailovers(view.leaderTerms);
    if (run.nodes.length > 1 && run.leadership === 'elected')
      add(failovers, plural(failovers, 'failover'), 'no failover was seen');
    lack(
      run.nodes.filter((node) => !hit.has(node)),
      'no fault was injected on',
    );
    const partitions = installed.filter(isPartition);
    if (partitions.length > 0 && partitions.every(({ measured }) => measured?.['bytesLost'] === 0))
      exposure.notExercised.push('no partition dropped a message');
    const packets = installed.flatMap(({ measured }) => measured?.['packets'] ?? []);
    if (packets.length > 0 && packets.every((count) => count === 0))
      exposure.notExercised.push('no degraded link carried a message');
    exposure.notExercised.push(...describeUnmet(view), ...describeUntestedClocks(installed));
    for (const { kind, description } of view.notes)
      if (kind === 'unseen-work') exposure.notExercised.push(description);
  }
  exposure.notExercised.push(...describeMissedFaults(view), ...describeUntestedVersions(view, run));
  const held = rules.find(({ counts }) => counts?.[HELD_THROUGH_FAULTS] !== undefined)?.counts?.[
    HELD_THROUGH_FAULTS
  ];
  if (held !== undefined && installed.length > 0)
    add(held, `${plural(held, 'lock')} held through a fault`, 'no lock was held through a fault');
  lack(view.service.unreached(), 'no client got through to');
  const { asked, answered } = view.comparison.nodes;
  if (answered.length > 0) exposure.exercised.push(`final reads on ${plural(answered.length, 'node')}`);
  lack(
    asked.filter((node) => !answered.includes(node)),
    'no final read succeeded on',
  );
  const isOwn = run.options === undefined;
  const servers =
    view.application?.services.flatMap(({ nodes, hasClients }) => (hasClients ? nodes : [])) ?? run.nodes;
  if (isOwn && !view.hasFinal) exposure.notExercised.push('final reads');
  else if (isOwn && asked.length === 0 && servers.length > 1 && !run.waived.includes('convergence'))
    exposure.notExercised.push(
      "convergence, because the workload's `reads` lists none of its final operations",
    );
  const isBlind = !rules.some(({ name }) => name === 'durability');
  if (run.workload === 'bank' && !isOwn && isBlind) exposure.notExercised.push('loss of whole transfers');
  const { met, unmet } = describeCoverage(view);
  add(met, plural(met, 'assertion'), undefined);
  exposure.notExercised.push(...unmet);
  const goals = run.isTimeLimited === true && hasUsedItsTime(view) ? countGoals(view) : undefined;
  return goals !== undefined && goals.met < goals.all ? { ...exposure, goals } : exposure;
}

/** False if something other than the time limit may have ended the faults. */
function hasUsedItsTime({ phases, end }: RunView): boolean {
  return phases.has('quiet') && end?.troubleCodes.includes('not_recovered') !== true;
}

/**
 * Lists the faults that were skipped and never injected in a later attempt, and the kinds that were never seen to take
 * effect.
 */
function describeMissedFaults({ faults: { all, installed } }: RunView): string[] {
  // A later attempt has the id of the planned fault, a dot and a number.
  const plannedId = (id: string): string => id.replace(/\.\d+$/, '');
  const injected = new Set(all.filter(({ status }) => status !== 'skipped').map(({ id }) => plannedId(id)));
  const skipped = new Map(all.map(({ id, kind }) => [plannedId(id), kind]));
  for (const id of injected) skipped.delete(id);
  const felt = new Set(installed.map(({ kind }) => kind));
  const unfelt = all.filter(({ kind, status }) => status === 'indeterminate' && !felt.has(kind));
  return [
    ...(skipped.size === 0 ? [] : [`skipped ${plural(skipped.size, 'fault')}: ${list(skipped.values())}`]),
    ...(unfelt.length === 0
      ? []
      : [`faults without a visible effect: ${list(unfelt.map(({ kind }) => kind))}`]),
  ];
}

function list(kinds: Iterable<string>): string {
  const all = [...new Set(kinds)];
  return all.length > NAMED_KINDS ? `${all.length} kinds` : all.join(', ');
}

function plural(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
