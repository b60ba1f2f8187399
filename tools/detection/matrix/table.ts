import type { Cell } from './judge.ts';
import type { Finished } from './run-trials.ts';

const MAX_REASON = 200;

/** A row for each variant and a column for each workload, with the hits for each node. `!` marks a failure. */
export function formatTable(cells: readonly Cell[]): string {
  const trials = cells.flatMap(({ runs }) => runs.map(({ trial }) => trial));
  const workloads = [...new Set(trials.map(({ workload }) => workload))];
  const textOf = (variant: string, workload: string): string => {
    const own = cells.filter(
      ({ runs: [run] }) => run?.trial.variant === variant && run.trial.workload === workload,
    );
    return own.map(({ hits }) => hits).join('/') + (own.every(({ passes }) => passes) ? '' : '!');
  };
  const header = ['', ...workloads];
  const rows = [
    header,
    ...[...new Set(trials.map(({ variant }) => variant))].map((variant) => [
      variant,
      ...workloads.map((workload) => textOf(variant, workload)),
    ]),
  ];
  const widths = header.map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows
    .map((row) =>
      row
        .map((text, column) => text.padEnd(widths[column] ?? 0))
        .join('  ')
        .trimEnd(),
    )
    .join('\n');
}

/** One run with an unexpected verdict. */
export function formatMiss({ trial, verdict, reasons: [reason], folder }: Finished): string {
  const { variant, workload, node, seed, hasStatus } = trial;
  const what = `${variant} ${workload} ${node} seed ${seed}${hasStatus ? '' : ' without status'}`;
  const details = [reason?.slice(0, MAX_REASON), folder].filter((line) => line !== undefined);
  return [`${what}: ${verdict.toUpperCase()}`, ...details].join('\n    ');
}
