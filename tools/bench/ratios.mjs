import { round, sum } from '@seaworthy/test-support';

import { pairedRatio } from './report.mjs';

/** What is compared, and whether more of it is better. */
const LOAD_FIGURES = [
  { figure: 'perSecond', name: 'operations/s', more: true },
  { figure: 'serverMicros', name: 'server CPU per operation', more: false },
];
export const QUIET_FIGURES = [
  { figure: 'percent', name: 'CPU, % of a core', more: false },
  { figure: 'MiB', name: 'resident MiB', more: false },
  { figure: 'serverMicros', name: 'server CPU per operation', more: false },
  { figure: 'p50', name: 'p50 ms', more: false },
];

/**
 * A line for each figure of each load, against the other checkout in the same rounds. A `gain` above 1 is better. A load
 * in which operations of this checkout failed is worse, however fast.
 */
export function compareWithOther(rows, tolerance, figures = LOAD_FIGURES) {
  return rows.flatMap((row) =>
    figures
      .filter(({ figure }) => figure in row.systems.other)
      .map(({ figure, name, more }) => {
        const { seaworthy, other } = row.systems;
        const ratio = pairedRatio(row, figure, 'seaworthy', 'other');
        const gain = round(more ? ratio : 1 / ratio);
        const isWorse = !(gain >= 1 - tolerance) || errorCount(seaworthy) > 0;
        const verdict = isWorse ? 'WORSE' : gain > 1 / (1 - tolerance) ? 'better' : 'alike';
        return {
          load: row.shape,
          figure: name,
          now: seaworthy[figure].median,
          release: other[figure].median,
          gain,
          verdict,
        };
      }),
  );
}

/** Parts count their errors by round, loads by code. */
function errorCount({ errors = {} }) {
  return sum(errors.all ?? Object.values(errors));
}

/** The lines that are worse in both measurements. One alone may be chance: processes differ by a tenth for their whole life. */
export function confirmedRegressions(first, second) {
  const isWorse = ({ verdict }) => verdict === 'WORSE';
  const wasWorse = (line) =>
    first.some((earlier) => isWorse(earlier) && earlier.load === line.load && earlier.figure === line.figure);
  return second.filter((line) => isWorse(line) && wasWorse(line));
}
