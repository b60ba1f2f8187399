import type { ExperimentRecord, Results } from '../check/results.ts';
import { formatDuration } from '../util/temporal.ts';

type Windows = Results['faults']['windows'];

/** A human-readable summary of a run. */
export function summarize(experiment: ExperimentRecord, results: Results, report: string): string {
  const { operations, faults } = results;
  return [
    '',
    `${results.verdict.toUpperCase()}: ${verdictSentence(experiment, results)}`,
    ...results.reasons.map((reason) => `  - ${reason}`),
    `Operations: ${operations.ok} ok, ${operations.fail} failed, ${operations.info} unknown${byFunction(results)}`,
    ...checked(results),
    `Elections:  ${results.elections}, the last in term ${results.terms}; invariants of Raft: ${results.invariants.verdict}`,
    `Faults:     ${faults.installed} installed${kinds(faults.windows, 'installed')}, ${faults.skipped} skipped, ${faults.indeterminate} indeterminate${kinds(faults.windows, 'indeterminate')}`,
    ...evidence(faults.windows),
    `Recovery:   ${recoveries(results)}`,
    `Seed:       ${experiment.seed}`,
    ...(experiment.command === undefined ? [] : [`Run again:  ${experiment.command}`]),
    `Report:     ${report}`,
    '',
  ].join('\n');
}

function checked({ linearizability, keys }: Results): string[] {
  const { operations, model, milliseconds, verdict } = linearizability;
  const single = `Checked:    ${operations} operations against the model "${model}" in ${formatDuration(milliseconds)}: ${verdict}`;
  if (keys === undefined) return [single];
  const wrong = new Set(keys.violations.map(({ check }) => check));
  const checks = (['transactions', 'watches', 'leases', 'locks'] as const).map((check) => {
    return `${check} ${wrong.has(check) ? 'invalid' : keys.verdict === 'unknown' ? 'unknown' : 'valid'}`;
  });
  const many = `${keys.operations} operations against the order of ${keys.revisions} revisions: ${checks.join(', ')}`;
  return operations === 0 ? [`Checked:    ${many}`] : [single, `            ${many}`];
}

function verdictSentence({ system }: ExperimentRecord, { verdict }: Results): string {
  switch (verdict) {
    case 'valid':
      return `no violation found in ${system}.`;
    case 'invalid':
      return `${system} violated its guarantees.`;
    case 'unknown':
      return 'this run is inconclusive.';
  }
}

function byFunction({ operations }: Results): string {
  const parts = Object.entries(operations.byFunction).map(
    ([f, { ok, fail, info }]) => `${f} ${ok}/${fail}/${info}`,
  );
  return parts.length === 0 ? '' : ` (${parts.join(', ')})`;
}

function kinds(windows: Windows, status: 'installed' | 'indeterminate'): string {
  const counts = new Map<string, number>();
  for (const fault of windows)
    if (fault.status === status) counts.set(fault.kind, (counts.get(fault.kind) ?? 0) + 1);
  const parts = [...counts].map(([kind, count]) => (count === 1 ? kind : `${count} ${kind}`));
  return parts.length === 0 ? '' : ` (${parts.join(', ')})`;
}

/** The first evidence of each kind, and the reason of every fault that has none. */
function evidence(windows: Windows): string[] {
  const shown = new Set<string>();
  return windows.flatMap(({ kind, status, reason, evidence: seen }) => {
    if (status !== 'installed') return [`  - ${status} ${kind}: ${reason ?? 'no reason given'}`];
    if (seen === undefined || shown.has(kind)) return [];
    shown.add(kind);
    return [`  - ${kind}: ${seen}`];
  });
}

function recoveries({ recoveries: all }: Results): string {
  if (all.length === 0) return 'none needed';
  return all
    .map(
      ({ kind, milliseconds }) => `${kind} ${milliseconds === null ? 'never' : formatDuration(milliseconds)}`,
    )
    .join(', ');
}
