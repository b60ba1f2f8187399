// What the system survived, for the summary and the report. None of it changes the verdict.
import { displayText } from '../history/display-text.ts';
import { reachesMajority, type Effect } from '../history/effects.ts';
import type { FaultRecord } from '../history/event.ts';
import { hasEffect } from '../history/fault-record.ts';
import type { FaultWindow } from '../view/fault-windows.ts';
import type { RunView } from '../view/run-view.ts';
import type { Location } from './locate-violations.ts';
import type { CheckReport, Survival } from './results.ts';

/** A fault belongs to the first class in this list whose effect it has. */
const CLASSES: readonly (readonly [Effect, string])[] = [
  ['overlaps-at-random', 'random rounds'],
  ['interrupts-recovery', 'quick sequences'],
  ['changes-members', 'changes of members'],
  ['loses-unsynced-data', 'power losses'],
  ['impairs-disk', 'disk faults'],
  ['moves-clocks', 'clock faults'],
  ['changes-address', 'new addresses'],
  ['abandons-connections', 'vanished machines'],
  ['resets-connections', 'reset connections'],
  ['changes-version', 'changes of version'],
  ['shuts-down', 'deployments'],
  ['restarts-in-turn', 'deployments'],
  ['stops', 'kills'],
  ['restarts', 'kills'],
  ['pauses', 'pauses'],
  ['cuts-links', 'partitions'],
  ['degrades-links', 'slow or lossy links'],
];

function classIn({ run, application }: RunView, fault: FaultRecord): string {
  const [, name = 'other faults'] = CLASSES.find(([one]) => hasEffect(fault, one)) ?? [];
  const isOfMajority =
    run?.nodes.length !== 1 && reachesMajority(fault) && !hasEffect(fault, 'interrupts-recovery');
  if (!isOfMajority) return name;
  return `${name} of ${application !== undefined && fault.reach === 'all' ? 'all services' : 'a majority'}`;
}

/**
 * Whether the fault only slows a link so that a kill finds the service in the middle of its work. The outage that
 * follows must be attributed to the kill, and not to that delay.
 */
export function onlyPrepares({ application, faults }: RunView, fault: FaultWindow): boolean {
  const isWithin = ({ from }: FaultWindow): boolean => from > fault.from && from < (fault.to ?? Infinity);
  return application !== undefined && hasEffect(fault, 'degrades-links') && faults.installed.some(isWithin);
}

/** An application may exit on purpose when it loses a connection, and rely on its restart policy to reconnect. */
export function remarkOnCrashes({ application }: RunView, reports: readonly CheckReport[]): string[] {
  const violated = reports.filter(({ verdict }) => verdict === 'invalid').map(({ name }) => name);
  return application !== undefined && violated.join() === 'crashes'
    ? [
        "Only crashes were found. If a service is designed to exit and be restarted when it loses a dependency, give the test `waive: ['crashes']`.",
      ]
    : [];
}

/**
 * The class of faults that is known to have damaged the data. A loss that a later read reveals may be due to any fault
 * in between, and one fault may keep causing violations while the next is active. So a class is blamed in only two
 * cases:
 *
 * - It is the only suspect for the first violation, and had begun before that violation.
 * - It is the only suspect for some violation, and one of the suspects for every violation.
 */
function findCulprit(view: RunView, locations: readonly Location[]): string | undefined {
  const cases = locations
    .toSorted((a, b) => a.time - b.time)
    .map(({ time, suspects }) => {
      const faults = suspects.filter((fault) => !onlyPrepares(view, fault));
      const classes = [...new Set(faults.map((fault) => classIn(view, fault)))];
      return { classes, isUnderFault: faults.some(({ from }) => from <= time) };
    });
  const proof = cases.find(({ classes }) => classes.length === 1);
  const [name] = proof?.classes ?? [];
  if (proof === undefined || name === undefined) return undefined;
  const isFirst = proof === cases[0] && proof.isUnderFault;
  return isFirst || cases.every(({ classes }) => classes.includes(name)) ? name : undefined;
}

/**
 * Lists the classes in the order of their first fault. `locations` are the locations of the violations that concern
 * data.
 */
export function describeSurvival(view: RunView, isSafe: boolean, locations: readonly Location[]): Survival[] {
  const { impacts } = view.faults;
  const installed = view.faults.installed.filter((fault) => !onlyPrepares(view, fault));
  const classOf = (fault: FaultRecord): string => classIn(view, fault);
  const violated = findCulprit(view, locations);
  // A clock fault that may have missed the program's clock shows nothing unless it has found a violation.
  const isTelling = (fault: FaultRecord): boolean =>
    fault.findings?.partialClocks === undefined || [violated, 'random rounds'].includes(classOf(fault));
  return [...new Set(installed.filter(isTelling).map(classOf))].map((name) => {
    const services = installed.flatMap((fault) => (classOf(fault) === name && impacts.get(fault.id)) || []);
    const total = (field: 'operations' | 'ok'): number =>
      services.reduce((all, service) => all + service[field], 0);
    const data = isSafe ? 'safe' : name === violated ? 'violated' : 'undecided';
    return { name, faults: services.length, data, operations: total('operations'), ok: total('ok') };
  });
}

/**
 * Suggests waiving durability, because a system that keeps its data only in the memory of its replicas loses that data
 * by design when most replicas restart.
 */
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
    `The violation was proved only after faults that a system without durable storage need not survive. The last such fault was: ${displayText(outage.description)}. An earlier fault may still be the cause. Check what your system promises. If it promises no durability, give the test \`waive: ['durability']\`. If it only has to survive single faults, give the test \`nemesis: ['single']\`. Both settings leave such faults untested, and so hide this loss.`,
  ];
}

/** A program that ignores its stop signal is killed in every deployment. */
export function remarkOnShutdowns({ faults }: RunView): string[] {
  const nodes = new Set(
    faults.all.flatMap((fault) => String(fault.findings?.killedNodes ?? '').match(/[^,]+/g) ?? []),
  );
  return nodes.size === 0
    ? []
    : [
        `${[...nodes].join(', ')} did not exit within the grace period of a graceful stop, and had to be killed.`,
      ];
}
