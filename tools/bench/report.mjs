import { median, round, sum } from '@seaworthy/test-support';

/**
 * The median of the per-round ratios between two systems, which were measured back to back in each round. Undefined if
 * either system lacks the figure.
 */
export function pairedRatio(row, figure, system, other) {
  const [above, below] = [row?.systems[system]?.[figure], row?.systems[other]?.[figure]];
  if (above === undefined || below === undefined) return undefined;
  return round(median(above.all.map((value, position) => value / below.all[position])));
}

/** One line for a shape, with the columns of the table of loads. */
export function loadLine(row) {
  const { floor, seaworthy, etcd, other } = row.systems;
  const cell = (figures) => (figures === undefined ? '-' : perSecond(figures));
  const times = (system, other) => pairedRatio(row, 'perSecond', system, other) ?? '-';
  if (other !== undefined)
    return {
      shape: row.shape,
      'seaworthy/s': cell(seaworthy),
      'other/s': cell(other),
      ...Object.fromEntries(
        ['perSecond', 'p50', 'p99', 'serverMicros'].map((figure) => [
          `${figure} × other`,
          pairedRatio(row, figure, 'seaworthy', 'other'),
        ]),
      ),
    };
  return {
    shape: row.shape,
    'floor/s': cell(floor),
    'seaworthy/s': cell(seaworthy),
    'etcd/s': cell(etcd),
    'of floor': times('seaworthy', 'floor'),
    [`× ${etcd?.label ?? 'etcd'}`]: times('seaworthy', 'etcd'),
    'p50 ms f/s/e': each(row, ({ p50 }) => p50.median),
    'p99 ms f/s/e': each(row, ({ p99 }) => p99.median),
    'p99.9 ms f/s/e': each(row, ({ p999 }) => p999.median),
    'max ms f/s/e': each(row, ({ max }) => max.max),
    'server µs f/s/e': each(row, ({ serverMicros }) => serverMicros.median),
    'load µs f/s/e': each(row, ({ loadMicros }) => loadMicros.median),
    others: `${Math.round(100 * median(Object.values(row.systems).map(({ othersShare }) => othersShare.median)))} %`,
    errors: Object.values(row.systems).some(({ errors }) => Object.keys(errors).length > 0)
      ? each(row, ({ errors }) => Object.values(errors).reduce((a, b) => a + b, 0))
      : '',
  };
}

/** One line for each system of a shape, with the ratio of Seaworthy's rate to that system's. */
export function storeLines(row) {
  return Object.entries(row.systems).map(([name, figures]) => ({
    shape: row.shape,
    system: figures.label ?? name,
    'per second': perSecond(figures),
    'seaworthy ×': pairedRatio(row, 'perSecond', 'seaworthy', name),
    'p50 ms': figures.p50.median,
    'p99 ms': figures.p99.median,
    'server µs': figures.serverMicros.median,
    'load µs': figures.loadMicros.median,
    errors: sum(Object.values(figures.errors)),
  }));
}

/** One line for each system in a row of a part: the median of each figure, and its range if there were several rounds. */
export function partLines({ shape, systems }) {
  return Object.entries(systems).map(([name, { label = name, ...figures }]) => {
    const cells = Object.entries(figures)
      .filter(([, values]) => values?.all !== undefined)
      .map(
        ([figure, { median: middle, min, max }]) =>
          `${figure} ${middle}${min < max ? ` (${min}-${max})` : ''}`,
      );
    return `  ${shape}, ${label}: ${cells.join('; ')}`;
  });
}

/** One line for each event, with its figures by name. */
export function showEvents(events) {
  for (const [event, figures] of Object.entries(events)) {
    const told = Object.entries(figures).map(([name, value]) => `${name} ${[value].flat().join('/')}`);
    console.log(`  ${event}: ${told.join('; ')}`);
  }
}

function perSecond({ perSecond: { median: middle, min, max } }) {
  const thousands = (value) => (value >= 10_000 ? `${Math.round(value / 1000)}k` : String(Math.round(value)));
  return `${thousands(middle)} (${thousands(min)}-${thousands(max)})`;
}

function each({ systems: { floor, seaworthy, etcd } }, pick) {
  return [floor, seaworthy, etcd]
    .map((figures) => (figures === undefined ? '-' : short(pick(figures))))
    .join(' / ');
}

function short(value) {
  return Number.isFinite(value) ? round(value) : '-';
}
