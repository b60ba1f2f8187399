import { describeCounts, workloadChecks } from '../check/all-checks.ts';
import { describeIsolation, explainReasons } from '../check/describe-findings.ts';
import type { CheckReport, ExperimentRecord, Results } from '../check/results.ts';
import { firstFew } from '../report/finished-run.ts';
import { formatDuration } from '../util/temporal.ts';
import { formatMegabytes } from './memory-monitor.ts';
import { LONG_RUN_SECONDS } from './progress.ts';

type Windows = Results['faults']['windows'];

/** Longer lists are cut, or summed up. */
const MAX_LINES = 30;

/** A human-readable summary of a run. */
export function summarize(experiment: ExperimentRecord, results: Results, report: string): string {
  const { operations, faults } = results;
  const checks = workloadChecks(results);
  return [
    '',
    `${results.verdict.toUpperCase()}: ${verdictSentence(experiment, results)}`,
    ...explainReasons(firstFew(results.reasons, MAX_LINES), checks).flatMap(({ line, details }) => [
      `  - ${line}`,
      ...details.map((detail) => `      ${detail}`),
    ]),
    `Operations: ${operations.ok} ok, ${operations.fail} failed, ${operations.info} unknown${byFunction(results)}`,
    ...checked(results).map((line, at) => `${at === 0 ? 'Checked:' : ''}`.padEnd(12) + line),
    ...checks
      .flatMap(describeIsolation)
      .flatMap(({ label, line, details }) => [
        `${label}:`.padEnd(12) + line,
        ...details.map((detail) => ' '.repeat(14) + detail),
      ]),
    ...firstViolation(experiment, results),
    ...leaders(experiment, results),
    `Faults:     ${faults.installed} installed${kinds(faults.windows, 'installed')}, ${faults.skipped} skipped, ${faults.indeterminate} indeterminate${kinds(faults.windows, 'indeterminate')}`,
    ...firstFew([...new Set(evidence(faults.windows))], 2 * MAX_LINES).map((line) => `  - ${line}`),
    ...leftOut(experiment),
    ...((experiment.stoppedAtSeconds !== undefined || faults.installed > 0) && results.recoveries.length === 0
      ? []
      : [`Recovery:   ${recoveries(results)}`]),
    ...memory(experiment, results),
    `Seed:       ${experiment.seed}`,
    ...(experiment.command === undefined ? [] : [`Run again:  ${experiment.command}`]),
    `Report:     ${report}`,
    '',
  ].join('\n');
}

function checked(results: Results): string[] {
  const { keys } = results;
  const lines = workloadChecks(results).map(describeCheck);
  if (keys === undefined) return lines;
  const wrong = new Set(keys.violations.map(({ check }) => check));
  const checks = (['transactions', 'watches', 'leases', 'locks'] as const).map((check) => {
    return `${check} ${wrong.has(check) ? 'invalid' : keys.verdict === 'unknown' ? 'unknown' : 'valid'}`;
  });
  const many = `${keys.operations} operations against the order of ${keys.revisions} revisions: ${checks.join(', ')}`;
  return [...lines, many];
}

function describeCheck(check: CheckReport): string {
  const { name, model, verdict, counts, milliseconds = 0 } = check;
  const took = formatDuration(milliseconds);
  if (model !== undefined)
    return `${counts?.['operations'] ?? 0} operations against the model "${model}" in ${took}: ${verdict}`;
  const figures = describeCounts(check);
  return `${name}${figures === '' ? '' : ` (${figures})`} in ${took}: ${verdict}`;
}

function firstViolation(
  { stoppedAtSeconds }: ExperimentRecord,
  { firstViolationSeconds }: Results,
): string[] {
  if (firstViolationSeconds === undefined) return [];
  const stopped = stoppedAtSeconds === undefined ? '' : ', which was stopped there';
  return [`Violation:  the first one ${formatDuration(firstViolationSeconds * 1000)} into the run${stopped}`];
}

function leaders({ hasLeader, hasRaftLogs }: ExperimentRecord, results: Results): string[] {
  const { elections, terms, invariants, reigns } = results;
  if (hasRaftLogs !== false)
    return [`Elections:  ${elections}, the last in term ${terms}; invariants of Raft: ${invariants.verdict}`];
  if (hasLeader === false || reigns.length === 0) return [];
  const names = reigns.map(({ node }) => node);
  return [`Leaders:    ${names.length > MAX_LINES ? `${names.length - 1} changes` : names.join(', then ')}`];
}

function leftOut({ leftOut: faults = [] }: ExperimentRecord): string[] {
  return [...new Set(faults.map(({ reason }) => reason))].map((reason) => {
    const names = faults.filter((fault) => fault.reason === reason).map(({ kind }) => kind);
    return `Left out:   ${names.join(', ')}: ${reason}`;
  });
}

function memory({ timeLimitSeconds }: ExperimentRecord, { memory: use }: Results): string[] {
  if (use === undefined || timeLimitSeconds < LONG_RUN_SECONDS) return [];
  return [`Memory:     at most ${formatMegabytes(use.peakRssBytes)} in the runner while the nodes ran`];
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
    if (status !== 'installed') return [`${status} ${kind}: ${reason ?? 'no reason given'}`];
    if (seen === undefined || shown.has(kind)) return [];
    shown.add(kind);
    return [`${kind}: ${seen}`];
  });
}

function recoveries({ recoveries: all }: Results): string {
  if (all.length === 0) return 'none needed';
  const times = all.flatMap(({ milliseconds }) => milliseconds ?? []).sort((a, b) => a - b);
  if (times.length > MAX_LINES) {
    const [median = 0, slowest = 0] = [times[times.length >> 1], times.at(-1)];
    return `median ${formatDuration(median)}, slowest ${formatDuration(slowest)}, ${all.length - times.length} never`;
  }
  return all
    .map(
      ({ kind, milliseconds }) => `${kind} ${milliseconds === null ? 'never' : formatDuration(milliseconds)}`,
    )
    .join(', ');
}
