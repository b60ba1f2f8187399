import { disclosure, h, section } from '@seaworthy/porcupine/page';

import type { CheckReport, ExperimentRecord } from '../../verdict/results.ts';
import { byReason } from '../../history/by-reason.ts';
import * as format from './format.ts';
import type { Model } from './model.ts';
import { table } from './table.ts';

/** The checks and the kinds of faults of the run, and what it left untested. */
export function makeCoverage(model: Model): HTMLElement {
  const { checks, results, experiment } = model.data;
  const { exercised = [], notExercised = [] } = results.exposure ?? {};
  const { leftOut = [] } = experiment;
  const columns = [
    {
      name: 'Check',
      cell: ({ name, model: type }: CheckReport) =>
        format.visible(type === undefined ? name : `linearizability (${type})`),
    },
    {
      name: 'Verdict',
      cell: ({ verdict }: CheckReport) => h('span', { class: `check-${verdict}` }, verdict),
    },
    { name: 'What it counted', cell: countsOf },
  ];
  const lists = Object.entries({
    Exercised: exercised,
    Untested: notExercised,
    Waived: results.waived ?? [],
  });
  return section(
    'coverage',
    'What was tested',
    model.data.operations.byRunner.length === 0
      ? undefined
      : 'A check may also count the reads by which the runner itself compares the nodes.',
    h(
      'div',
      { class: 'columns' },
      table('Checks', columns, checks),
      h(
        'div',
        { class: 'coverage' },
        h('h3', {}, 'Faults that took effect'),
        list(kindsOf(model), 'kinds'),
        ...lists.flatMap(([title, items]) => (items.length === 0 ? [] : [h('h3', {}, title), list(items)])),
        leftOut.length > 0 &&
          disclosure(describeLeftOut(leftOut), () =>
            list(byReason(leftOut).map(({ kinds, reason }) => `${kinds}: ${reason}`)),
          ),
      ),
    ),
  );
}

/** A kind that cannot apply to the system is not untested, so it is counted separately. */
function describeLeftOut(leftOut: NonNullable<ExperimentRecord['leftOut']>): string {
  const never = leftOut.filter(({ neverApplies }) => neverApplies === true).length;
  const others = never === 0 ? '' : `, and ${never} that cannot apply to this system`;
  return `Left out: ${format.plural(leftOut.length - never, 'kind')} of faults${others}`;
}

function list(items: readonly string[], kind = 'lines'): HTMLElement {
  return h('ul', { class: kind }, ...items.map((item) => h('li', {}, format.visible(item))));
}

function countsOf({ counts = {} }: CheckReport): string | undefined {
  const parts = Object.entries(counts).map(
    ([name, count]) => `${format.count(count)} ${format.visible(name)}`,
  );
  return parts.join(', ') || undefined;
}

/** Lists the kinds of faults. A required kind is listed even if it never took effect. */
function kindsOf({ data: { experiment, results } }: Model): string[] {
  const { windows } = results.faults;
  const installed = windows.filter(({ status }) => status === 'installed').map(({ kind }) => kind);
  const required = experiment.nemeses.filter((name) => windows.some(({ kind }) => kind === name));
  const kinds = [...new Set([...installed, ...required])].sort();
  return kinds.length === 0
    ? ['none']
    : kinds.map((kind) => `${kind} × ${installed.filter((one) => one === kind).length}`);
}
