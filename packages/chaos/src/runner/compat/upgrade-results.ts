import type { FaultStep } from '../history/event.ts';
import type { FaultWindow } from '../view/fault-windows.ts';

const UNIT_NS: Readonly<Record<string, number>> = { ms: 1e6, s: 1e9, min: 60e9, h: 3600e9 };
const STEP = /^at ((?:[\d.]+ (?:ms|s|min|h) )+)(.+)$/;

/** Returns the results with `steps` filled in for each fault. */
export function upgradeResults<
  Results extends { readonly faults: { readonly windows: readonly FaultWindow[] } },
>(results: Results): Results {
  const windows = results.faults.windows.map((fault) => ({ ...fault, steps: stepsOfFault(fault) }));
  return { ...results, faults: { ...results.faults, windows } };
}

/**
 * The steps of a fault sequence. Older releases listed them only in the text of `evidence`, with rounded times relative
 * to the start of the sequence.
 */
function stepsOfFault({ steps, evidence = '', measured, from, to }: FaultWindow): readonly FaultStep[] {
  if (steps !== undefined || measured?.['steps'] === undefined) return steps ?? [];
  return evidence.split('; ').flatMap((text) => {
    const [, since = '', description] = STEP.exec(text) ?? [];
    if (description === undefined) return [];
    const parts = [...since.matchAll(/(\S+) (\S+) /g)];
    const time = parts.reduce(
      (sum, [, count, unit = '']) => sum + Number(count) * (UNIT_NS[unit] ?? 0),
      from,
    );
    return [{ time: Math.min(time, to ?? time), description }];
  });
}
