import type { FaultWindow } from '../view/fault-windows.ts';
import { warn } from '../../util/unknown-names.ts';

/**
 * Warns of faults that a custom nemesis recorded without evidence. The runner cannot check such faults itself, and
 * rejecting them would break tests that work.
 */
export function warnOfUnprovedFaults(faults: readonly FaultWindow[]): void {
  const unproved = faults
    .filter(({ to, evidence, measured }) => to !== null && evidence === undefined && measured === undefined)
    .map(({ kind }) => kind);
  for (const kind of new Set(unproved))
    warn(
      `the nemesis recorded ${kind} as installed without evidence; the verdict assumes that it took effect`,
    );
}
