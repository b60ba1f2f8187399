import type { FaultWindow } from '../view/fault-windows.ts';
import { warn } from '../../util/unknown-names.ts';

/** The runner cannot check the fault of a test's own nemesis, and refusing one without evidence would break working tests. */
export function warnOfUnprovedFaults(faults: readonly FaultWindow[]): void {
  const unproved = faults
    .filter(({ to, evidence, measured }) => to !== null && evidence === undefined && measured === undefined)
    .map(({ kind }) => kind);
  for (const kind of new Set(unproved))
    warn(
      `the nemesis recorded ${kind} as installed without evidence; the verdict assumes that it took effect`,
    );
}
