// What the system survived, for the summary and the report. None of it changes the verdict.
import { formatDuration } from '../../util/temporal.ts';
import { hasEffect } from '../compat/stored/fault-names.ts';
import { displayText } from '../history/display-text.ts';
import { reachesMajority, type Effect } from '../history/effects.ts';
import type { FaultRecord } from '../history/event.ts';
import type { HistoryTally } from './history-tally.ts';
import type { Location } from './locate-violations.ts';
import type { Results, Survival } from './results.ts';

type Windows = Results['faults']['windows'];

/** A fault is in the first class whose effect it has. */
const CLASSES: readonly (readonly [Effect, string])[] = [
  ['interrupts-recovery', 'quick sequences'],
  ['changes-members', 'changes of members'],
  ['loses-unsynced-data', 'power losses'],
  ['impairs-disk', 'disk faults'],
  ['moves-clocks', 'clock faults'],
  ['shuts-down', 'deployments'],
  ['restarts-in-turn', 'deployments'],
  ['stops', 'kills'],
  ['restarts', 'kills'],
  ['pauses', 'pauses'],
  ['cuts-links', 'partitions'],
  ['degrades-links', 'slow or lossy links'],
];

/** Outages are remarked on from this total on. A shorter one counts only if the system did not end it by itself. */
const NOTABLE_OUTAGE_NS = 5e9;

function classAmong(nodes: number | undefined, fault: FaultRecord): string {
  const [effect, name = 'other faults'] = CLASSES.find(([one]) => hasEffect(fault, one)) ?? [];
  const isOfMajority = nodes !== 1 && reachesMajority(fault) && effect !== 'interrupts-recovery';
  return isOfMajority ? `${name} of a majority` : name;
}

/** In the order in which the classes first came. `locations`: of the violations of data. */
export function describeSurvival(
  { run, availability }: HistoryTally,
  windows: Windows,
  isSafe: boolean,
  locations: readonly Location[],
): Survival[] {
  const classOf = (fault: FaultRecord): string => classAmong(run?.nodes.length, fault);
  const installed = windows.filter(({ status }) => status === 'installed');
  // A loss that only a much later read reveals may be due to any fault in between.
  const suspects = locations.map(({ faults }) => new Set(faults.map(classOf)));
  const violated = new Set(suspects.flatMap((classes) => (classes.size <= 2 ? [...classes] : [])));
  return [...new Set(installed.map(classOf))].map((name) => {
    const services = installed.flatMap(
      (fault) => (classOf(fault) === name && availability.byFault.get(fault.id)) || [],
    );
    const total = (field: 'operations' | 'ok'): number =>
      services.reduce((all, service) => all + service[field], 0);
    const data = isSafe ? 'safe' : violated.has(name) ? 'violated' : 'undecided';
    return { name, faults: services.length, data, operations: total('operations'), ok: total('ok') };
  });
}

export function remarkOnOutages({ run, availability }: HistoryTally, windows: Windows): string[] {
  const minority = Math.floor(((run?.nodes.length ?? 0) - 1) / 2);
  const outages = availability
    .outages(windows, minority)
    .filter(({ outage, isUnrecovered }) => isUnrecovered || outage >= NOTABLE_OUTAGE_NS);
  const total = outages.reduce((all, { outage }) => all + outage, 0);
  const [longest] = outages;
  if (longest === undefined || total < NOTABLE_OUTAGE_NS) return [];
  const advice =
    run?.tolerates === undefined ? ' If the system must serve then, give the test `tolerates: 1`.' : '';
  return [
    `No write succeeded for ${formatDuration(total / 1e6)} in all during single faults on a minority of the nodes, at most for ${formatDuration(longest.outage / 1e6)} with ${longest.description}.${advice}`,
  ];
}

/** A system that keeps its data in the memory of its replicas loses it by design when most of them restart. */
export function remarkOnDurability(
  { run }: HistoryTally,
  windows: Windows,
  locations: readonly Location[],
): string[] {
  const outage = windows.findLast(
    (fault) =>
      fault.status !== 'skipped' &&
      reachesMajority(fault) &&
      !hasEffect(fault, 'pauses') &&
      locations.every(({ seenAt }) => fault.from <= seenAt),
  );
  if (outage === undefined || locations.length === 0 || run?.waived.includes('durability') === true)
    return [];
  return [
    `The violation was proved only after faults that a system without durable storage need not survive, the last being: ${displayText(outage.description)}. Its cause may still be an earlier fault. If the system keeps its data across restarts, this is a bug. Only if it promises no durability, give the test \`waive: ['durability']\`, which leaves out such faults and the bugs that they find. If it must only survive single faults, \`nemesis: ['single']\`.`,
  ];
}

/** A program that ignores its stop signal is killed in every deployment. */
export function remarkOnShutdowns(windows: Windows): string[] {
  const nodes = new Set(
    windows.flatMap(({ measured }) => String(measured?.['killedNodes'] ?? '').match(/[^,]+/g) ?? []),
  );
  return nodes.size === 0
    ? []
    : [`${[...nodes].join(', ')} outlasted the grace period of a graceful stop, and had to be killed.`];
}
