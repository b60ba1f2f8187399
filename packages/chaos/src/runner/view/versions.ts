// Which version each node ran, and when. The rule `upgrade`, the summary and the report all read it from here.
import type { NodeVersion } from '../history/event.ts';
import { hasEffect } from '../history/fault-record.ts';
import type { FaultWindow } from './fault-windows.ts';
import type { RunView } from './run-view.ts';

/** A period in which a node had one version. Times are nanoseconds since the start of the run. */
export interface VersionPeriod {
  readonly node: string;
  readonly version: string;
  readonly from: number;
  readonly to: number;
}

/** The versions of the cluster's nodes at a time. Nodes that keep their program are not listed. */
export function versionsAt({ notes }: RunView, time = Infinity): readonly NodeVersion[] {
  return notes.findLast((note) => note.versions !== undefined && note.time <= time)?.versions ?? [];
}

export function listVersionPeriods({ notes, last }: RunView): VersionPeriod[] {
  const periods: { node: string; version: string; from: number; to: number }[] = [];
  let open: typeof periods = [];
  for (const { versions, time } of notes) {
    if (versions === undefined) continue;
    for (const period of open) period.to = time;
    open = versions.map(
      ({ node, name }) =>
        open.find((period) => period.node === node && period.version === name) ?? {
          node,
          version: name,
          from: time,
          to: time,
        },
    );
    periods.push(...open.filter((period) => !periods.includes(period)));
  }
  for (const period of open) period.to = last.time;
  return periods;
}

/** When every node had first been started on the second version. Undefined if that never happened. */
export function findUpgradeEnd({ notes }: RunView): number | undefined {
  return notes.find(({ versions }) => versions?.every(({ index }) => index === 1))?.time;
}

export function isVersionChange(fault: FaultWindow): boolean {
  return hasEffect(fault, 'changes-version');
}

/**
 * The other faults that took effect while both versions ran. A single node cannot run both, so there the faults after
 * its upgrade count.
 */
export function listMixedFaults(view: RunView): FaultWindow[] {
  return view.faults.installed.filter((fault) => {
    const indices = versionsAt(view, fault.from).map(({ index }) => index);
    return !isVersionChange(fault) && indices.includes(1) && (indices.includes(0) || indices.length === 1);
  });
}
