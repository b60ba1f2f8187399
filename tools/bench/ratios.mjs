import { round, sum } from '@seaworthy/test-support';

import { pairedRatio } from './report.mjs';

/** The figures that are compared, and whether a higher value is better. */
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
 * Returns a line for each figure of each load, which compares this checkout with the other checkout in the same rounds.
 * A `gain` above 1 means that this checkout is better. A load in which operations of this checkout failed counts as
 * worse, however fast it was.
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

/** The total number of errors. Parts list their errors by round, and loads list them by error code. */
function errorCount({ errors = {} }) {
  return sum(errors.all ?? Object.values(errors));
}

/**
 * Returns the lines that are worse in both measurements. A single bad measurement may be chance, because identical
 * processes can differ in speed by a tenth throughout their lifetime.
 */
export function confirmedRegressions(first, second) {
  const isWorse = ({ verdict }) => verdict === 'WORSE';
  const wasWorse = (line) =>
    first.some((earlier) => isWorse(earlier) && earlier.load === line.load && earlier.figure === line.figure);
  return second.filter((line) => isWorse(line) && wasWorse(line));
}
