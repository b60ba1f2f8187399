// What the system survived, for the summary and the report. None of it changes the verdict.
import { displayText } from '../history/display-text.ts';
import { reachesMajority, type Effect } from '../history/effects.ts';
import type { FaultRecord } from '../history/event.ts';
import { hasEffect } from '../history/fault-record.ts';
import type { FaultWindow } from '../view/fault-windows.ts';
import type { RunView } from '../view/run-view.ts';
import type { Location } from './locate-violations.ts';
import type { CheckReport, Survival } from './results.ts';

/** A fault is in the first class whose effect it has. */
const CLASSES: readonly (readonly [Effect, string])[] = [
  ['interrupts-recovery', 'quick sequences'],
  ['changes-members', 'changes of members'],
  ['loses-unsynced-data', 'power losses'],
  ['impairs-disk', 'disk faults'],
  ['moves-clocks', 'clock faults'],
  ['changes-address', 'new addresses'],
  ['abandons-connections', 'vanished machines'],
  ['resets-connections', 'reset connections'],
  ['shuts-down', 'deployments'],
  ['restarts-in-turn', 'deployments'],
  ['stops', 'kills'],
  ['restarts', 'kills'],
  ['pauses', 'pauses'],
  ['cuts-links', 'partitions'],
  ['degrades-links', 'slow or lossy links'],
];

function classIn({ run, application }: RunView, fault: FaultRecord): string {
  const [effect, name = 'other faults'] = CLASSES.find(([one]) => hasEffect(fault, one)) ?? [];
  const isOfMajority = run?.nodes.length !== 1 && reachesMajority(fault) && effect !== 'interrupts-recovery';
  if (!isOfMajority) return name;
  return `${name} of ${application !== undefined && fault.reach === 'all' ? 'all services' : 'a majority'}`;
}

/** The delay that lets a kill find a service in the middle of its work must not be charged with the outage. */
function onlyPrepares({ application, faults }: RunView, fault: FaultWindow): boolean {
  const isWithin = ({ from }: FaultWindow): boolean => from > fault.from && from < (fault.to ?? Infinity);
  return application !== undefined && hasEffect(fault, 'degrades-links') && faults.installed.some(isWithin);
}

/** An application may leave it to its restart policy to connect again. */
export function remarkOnCrashes({ application }: RunView, reports: readonly CheckReport[]): string[] {
  const violated = reports.filter(({ verdict }) => verdict === 'invalid').map(({ name }) => name);
  return application !== undefined && violated.join() === 'crashes'
    ? [
        "Only crashes were found. If a service is meant to exit when it loses another, and to be restarted, give the test `waive: ['crashes']`.",
      ]
    : [];
}

/** In the order in which the classes first came. `locations`: of the violations of data. */
export function describeSurvival(view: RunView, isSafe: boolean, locations: readonly Location[]): Survival[] {
  const { impacts } = view.faults;
  const installed = view.faults.installed.filter((fault) => !onlyPrepares(view, fault));
  const classOf = (fault: FaultRecord): string => classIn(view, fault);
  // A loss that only a much later read reveals may be due to any fault in between.
  const suspects = locations.map(({ faults }) => new Set(faults.map(classOf)));
  const violated = new Set(suspects.flatMap((classes) => (classes.size <= 2 ? [...classes] : [])));
  return [...new Set(installed.map(classOf))].map((name) => {
    const services = installed.flatMap((fault) => (classOf(fault) === name && impacts.get(fault.id)) || []);
    const total = (field: 'operations' | 'ok'): number =>
      services.reduce((all, service) => all + service[field], 0);
    const data = isSafe ? 'safe' : violated.has(name) ? 'violated' : 'undecided';
    return { name, faults: services.length, data, operations: total('operations'), ok: total('ok') };
  });
}

/** A system that keeps its data in the memory of its replicas loses it by design when most of them restart. */
export function remarkOnDurability({ run, faults }: RunView, locations: readonly Location[]): string[] {
  const outage = faults.all.findLast(
    (fault) =>
      fault.status !== 'skipped' &&
      reachesMajority(fault) &&
      !hasEffect(fault, 'pauses') &&
      locations.every(({ seenAt }) => fault.from <= seenAt) &&
      locations.some(({ since }) => (fault.to ?? Infinity) >= since),
  );
  if (outage === undefined || locations.length === 0 || run?.waived.includes('durability') === true)
    return [];
  return [
    `The violation was proved only after faults that a system without durable storage need not survive, the last being: ${displayText(outage.description)}. Its cause may still be an earlier fault. If the system keeps its data across restarts, this is a bug. Only if it promises no durability, give the test \`waive: ['durability']\`, which leaves out such faults and the bugs that they find. If it must only survive single faults, \`nemesis: ['single']\`.`,
  ];
}

/** A program that ignores its stop signal is killed in every deployment. */
export function remarkOnShutdowns({ faults }: RunView): string[] {
  const nodes = new Set(
    faults.all.flatMap((fault) => String(fault.findings?.killedNodes ?? '').match(/[^,]+/g) ?? []),
  );
  return nodes.size === 0
    ? []
    : [`${[...nodes].join(', ')} outlasted the grace period of a graceful stop, and had to be killed.`];
}
