import { h, verdictBadge } from '../../page/index.ts';
import { outcomes } from '../data.ts';
import type { PictureData } from '../data.ts';
import * as format from './format.ts';
import { fail } from './model.ts';
import type { Model } from './model.ts';

/** Creates the header with the verdict, the reason for it, and the key figures. */
export function makeHeader(model: Model): HTMLElement {
  return makeSummary(model.data, 'Linearizability', reason(model), facts(model));
}

type Facts = readonly (readonly [name: string, text: string])[];

/** @param property what was checked. */
export function makeSummary(
  { title, verdict, model }: PictureData,
  property: string,
  sentence: string,
  pairs: Facts,
): HTMLElement {
  return h(
    'header',
    { class: `verdict-${verdict}` },
    h('p', { class: 'overline' }, `${property}, model ${format.visible(model)}`),
    h('h1', {}, format.visible(title)),
    h(
      'div',
      { class: 'verdict', attributes: { role: 'status' } },
      verdictBadge(verdict),
      h('p', { class: 'reason' }, format.visible(sentence)),
    ),
    h(
      'dl',
      { class: 'facts' },
      ...pairs
        .filter(([, text]) => text !== '')
        .map(([name, text]) => h('div', {}, h('dt', {}, name), h('dd', {}, format.visible(text)))),
    ),
  );
}

const unknownReasons: Readonly<Record<string, string>> = {
  time: 'there was not enough time',
  memory: 'there was not enough memory',
  aborted: 'the check was aborted',
  stopped: 'the check stopped at a violation in another partition',
  'no-success': 'no operation succeeded',
};

function reason({ data, violations, outcome }: Model): string {
  const { operations, verdict } = data;
  if (verdict === 'valid') {
    const failed = outcome.filter((each) => each === fail).length;
    const which = failed === 0 ? '' : ' that did not fail';
    return `All ${format.plural(operations.count - failed, 'operation')}${which} fit one order that explains every answer.`;
  }
  if (verdict === 'unknown')
    return `No verdict: ${unknownReasons[data.reason ?? ''] ?? 'a limit was reached'}.`;
  const [first] = violations;
  const sentence = first === undefined ? undefined : data.partitions[first]?.violation?.sentence;
  return sentence ?? 'No order of the operations explains all results.';
}

function facts(model: Model): Facts {
  const { data } = model;
  return [
    ['Operations', outcomeCounts(model)],
    ['Processes', format.count(new Set(model.process).size)],
    ['Partitions', partitionCounts(data)],
    ['Methods', methods(data)],
    ['Checked in', format.duration(data.elapsed)],
    ['Unknown outcomes', inferenceCounts(data)],
  ];
}

function outcomeCounts({ count, outcome }: Model): string {
  const counts = [0, 0, 0];
  for (const each of outcome) counts[each]! += 1;
  const parts = outcomes.flatMap((name, i) =>
    counts[i] === 0 ? [] : [`${format.count(counts[i]!)} ${name}`],
  );
  return `${format.count(count)} (${parts.join(', ')})`;
}

function partitionCounts({ partitions }: PictureData): string {
  if (partitions.length < 2) return '';
  const parts = (['valid', 'invalid', 'unknown'] as const).flatMap((verdict) => {
    const number = partitions.filter((partition) => partition.verdict === verdict).length;
    return number === 0 ? [] : [`${format.count(number)} ${verdict}`];
  });
  return parts.join(', ');
}

function methods({ partitions }: PictureData): string {
  return [...new Set(partitions.map(({ method }) => method))].join(', ');
}

function inferenceCounts({ operations }: PictureData): string {
  const inferred = Object.values(operations.inferred);
  return (['applied', 'not-applied', 'undetermined'] as const)
    .flatMap((inference) => {
      const number = inferred.filter((each) => each === inference).length;
      return number === 0 ? [] : [`${format.count(number)} ${inference.replace('-', ' ')}`];
    })
    .join(', ');
}
