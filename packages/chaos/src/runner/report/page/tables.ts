import { describeData, feltRecoveries } from '../../verdict/figures.ts';
import type { LeaderTerm } from '../../verdict/results.ts';
import type { FaultWindow } from '../data.ts';
import { lateEffectOf } from '../fault-display.ts';
import type { Context } from './context.ts';
import { measured } from './describe.ts';
import { button, h, section } from '@seaworthy/porcupine/page';
import * as format from './format.ts';
import { quantile } from './bins.ts';
import { ok, type Model } from './model.ts';
import { table } from './table.ts';
import type { Timeline } from './timeline.ts';
import { around } from './span.ts';
import { faultMark } from './fault-class.ts';

/** Tables with everything that the charts show, and with the results that do not belong on a time axis. */
export function makeTables(context: Context, timeline: Timeline): HTMLElement[] {
  return [
    faults(context, timeline),
    h(
      'div',
      { class: 'columns' },
      operations(context),
      (context.model.hasLeader || context.model.hasGuessedLeader) && leaderTerms(context, timeline),
    ),
    ...clocks(context),
  ];
}

/** A link to a moment in the timeline. */
function link(timeline: Timeline, from: number, to: number): HTMLElement {
  return button(format.moment(from), () => timeline.showOperations([], around(from, to)), {
    class: 'link',
    attributes: { 'aria-label': `Show ${format.moment(from)} in the timeline` },
  });
}

/** Undefined if no fault took effect. */
export function makeSurvival({ model }: Context): HTMLElement | undefined {
  const { survival = [] } = model.data.results;
  if (survival.length === 0) return undefined;
  return section(
    'survival',
    'Under each class of fault',
    'Whether the data was safe, and how many of the operations that began during these faults succeeded.',
    table(
      'Classes of faults',
      [
        { name: 'Class', cell: (row) => row.name },
        { name: 'Data', cell: (row) => describeData(row.data, model.data.results) },
        { name: 'Faults', number: true, cell: (row) => format.count(row.faults) },
        { name: 'Operations', number: true, cell: (row) => format.count(row.operations) },
        {
          name: 'Succeeded',
          number: true,
          cell: ({ ok: succeeded, operations: all }) =>
            all === 0 ? undefined : `${Math.floor((100 * succeeded) / all)} %`,
        },
      ],
      survival,
    ),
  );
}

function faults({ model }: Context, timeline: Timeline): HTMLElement {
  const { windows } = model.data.results.faults;
  const recoveries = new Map(
    feltRecoveries(model.data.results).map((recovery) => [recovery.faultId, recovery]),
  );
  const columns = [
    {
      name: 'Kind',
      cell: (row: FaultWindow) =>
        h('span', { class: 'kind' }, h('span', { class: `mark ${faultMark(row)}` }), row.kind),
    },
    { name: 'Nodes', cell: (row: FaultWindow) => format.visible(row.nodes.join(', ')) },
    { name: 'Description', cell: (row: FaultWindow) => format.visible(row.description) },
    {
      name: 'From',
      number: true,
      cell: (row: FaultWindow) => {
        const { inForceFrom } = lateEffectOf(row);
        return h(
          'div',
          {},
          link(timeline, row.from, row.to ?? model.duration),
          inForceFrom !== undefined &&
            h('div', { class: 'hint' }, `in force from ${format.moment(inForceFrom)}`),
        );
      },
    },
    {
      name: 'Lasted',
      number: true,
      cell: (row: FaultWindow) => (row.to === null ? 'to the end' : format.duration(row.to - row.from)),
    },
    {
      name: 'Recovered in',
      number: true,
      cell: (row: FaultWindow) => {
        const recovery = recoveries.get(row.id);
        if (recovery === undefined) return undefined;
        return recovery.milliseconds === null ? 'never' : format.milliseconds(recovery.milliseconds);
      },
    },
    {
      name: 'Status',
      cell: (row: FaultWindow) => h('span', { class: `status-${row.status}` }, row.status),
    },
    { name: 'Evidence', cell: evidence },
  ];
  return section(
    'faults',
    'Faults and recoveries',
    'A fault counts from the start of its injection. Recovery is the time from the end of a fault until the system accepted a write that was invoked after that end.',
    windows.length === 0 ? h('p', {}, 'No faults were scheduled.') : table('Faults', columns, windows),
  );
}

/** Shows why a fault does not count, which effect was observed in the system, and the measurements. */
function evidence({ status, reason, evidence: seen, measured: figures }: FaultWindow): HTMLElement {
  return h(
    'div',
    { class: 'evidence' },
    status !== 'installed' &&
      reason !== undefined &&
      h('div', { class: `status-${status}` }, format.visible(reason)),
    seen !== undefined && h('div', {}, format.visible(seen)),
    h('div', { class: 'figures' }, format.visible(measured(figures))),
  );
}

/** The median, 99th percentile and maximum of the latency. */
function latenciesOf(model: Model, name: string): readonly (number | null)[] {
  const { overview, operations: columns } = model.data;
  if (overview !== undefined) return overview.latencies.find(({ f }) => f === name)?.whole ?? [];
  const f = columns.functions.indexOf(name);
  const took = columns.duration
    .filter((_, i) => model.f[i] === f && model.outcome[i] === ok && model.isOfWorkload[i] === 1)
    .sort((a, b) => a - b);
  return [0.5, 0.99, 1].map((share) => quantile(took, share));
}

function operations({ model }: Context): HTMLElement {
  const { results, operations: columns } = model.data;
  const byFunction = Object.entries(results.operations.byFunction)
    .map(([name, counts]) => ({ name, ...counts, took: latenciesOf(model, name) }))
    .sort((a, b) => columns.functions.indexOf(a.name) - columns.functions.indexOf(b.name));
  const at = (position: number) => (row: (typeof byFunction)[number]) => {
    const found = row.took[position] ?? null;
    return found === null ? undefined : format.duration(found);
  };
  return section(
    'operations',
    'Operations by function',
    'The operations of the workload. The latencies are those of successful operations.',
    table(
      'Operations by function',
      [
        { name: 'Function', cell: (row) => row.name },
        { name: 'ok', number: true, cell: (row) => format.count(row.ok) },
        { name: 'fail', number: true, cell: (row) => format.count(row.fail) },
        { name: 'info', number: true, cell: (row) => format.count(row.info) },
        { name: 'p50', number: true, cell: at(0) },
        { name: 'p99', number: true, cell: at(1) },
        { name: 'max', number: true, cell: at(2) },
      ],
      byFunction,
    ),
  );
}

function leaderTerms({ model }: Context, timeline: Timeline): HTMLElement {
  const rows = model.data.results.reigns.toSorted((a, b) => a.from - b.from);
  return section(
    'reigns',
    'Leaders',
    model.hasGuessedLeader
      ? 'The runner guesses that the leader is the node that kept sending to all others while a majority sent only to that node. The verdict does not depend on this guess.'
      : 'As reported by the nodes. A partitioned leader may consider itself the leader for a while.',
    rows.length === 0
      ? h('p', {}, 'No leader was observed.')
      : table(
          'Leaders',
          [
            ...(model.hasTerms
              ? [{ name: 'Term', number: true, cell: (row: LeaderTerm) => format.count(row.term) }]
              : []),
            { name: 'Leader', cell: (row) => format.visible(row.node) },
            { name: 'From', number: true, cell: (row) => link(timeline, row.from, row.to) },
            { name: 'Led for', number: true, cell: (row) => format.duration(row.to - row.from) },
          ],
          rows,
        ),
  );
}

function clocks({ model }: Context): HTMLElement[] {
  const samples = model.data.results.clocks;
  if (samples.length === 0) return [];
  const rows = model.clocks.map(({ node, incarnations }) => {
    const own = incarnations.flat();
    const farthest = (of: 'wallOffsetMs' | 'monotonicOffsetMs'): string | undefined => {
      const found = own.toSorted((a, b) => Math.abs(b[of]) - Math.abs(a[of]))[0];
      return found === undefined ? undefined : `${format.offset(found[of])} at ${format.moment(found.time)}`;
    };
    const last = own.at(-1);
    return {
      node,
      readings: own.length,
      wall: farthest('wallOffsetMs'),
      monotonic: farthest('monotonicOffsetMs'),
      last: last === undefined ? undefined : format.offset(last.wallOffsetMs),
    };
  });
  return [
    section(
      'clocks',
      'Clock readings',
      'Difference between the clocks of a node and the host. For monotonic clocks, the change since the process started.',
      table(
        'Clock readings',
        [
          { name: 'Node', cell: (row) => format.visible(row.node) },
          { name: 'Readings', number: true, cell: (row) => format.count(row.readings) },
          { name: 'Wall clock, largest offset', number: true, cell: (row) => row.wall },
          { name: 'Monotonic clock, largest offset', number: true, cell: (row) => row.monotonic },
          { name: 'Wall clock, last offset', number: true, cell: (row) => row.last },
        ],
        rows,
      ),
    ),
  ];
}
