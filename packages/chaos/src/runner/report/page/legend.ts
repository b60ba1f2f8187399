import { h } from '@seaworthy/porcupine/page';
import { outcomes } from '../data.ts';
import { ownColour } from '../own-colour.ts';
import type { Context } from './context.ts';
import { chaosClass, chaosClasses, faultMark, type ChaosClass } from './fault-class.ts';
import { shadeOf } from './theme.ts';

const outcomeWords = {
  ok: 'ok',
  fail: 'fail: did not happen',
  info: 'info: indeterminate',
} as const;
const faultWords: Readonly<Record<ChaosClass, string>> = {
  partition: 'partition',
  kill: 'kill',
  pause: 'pause',
  clock: 'clock',
  member: 'membership change',
  other: 'other fault',
};

/** Explains the colours of the timeline. Only the colours that occur in this run are listed. */
export function makeLegend({ model }: Context): HTMLElement {
  const item = (mark: string, text: string): HTMLElement =>
    h('span', {}, h('span', { class: `mark ${mark}` }), text);
  const plain = model.faults.filter((fault) => ownColour(fault) === undefined);
  const classes = new Set(plain.map((fault) => chaosClass(fault)));
  const kinds = new Map<string, Set<string>>();
  for (const fault of model.faults.filter((one) => ownColour(one) !== undefined))
    kinds.set(faultMark(fault), (kinds.get(faultMark(fault)) ?? new Set<string>()).add(fault.kind));
  const shades = new Set(model.data.operations.functions.map(shadeOf));
  return h(
    'p',
    { class: 'legend' },
    ...outcomes.map((name) => item(`mark-${name}`, outcomeWords[name])),
    h(
      'span',
      { class: 'shades' },
      ...['read', 'write', 'cas'].flatMap((name, shade) =>
        shades.has(shade) ? [h('span', { class: `mark shade-${shade + 1}` }), name] : [],
      ),
    ),
    ...chaosClasses
      .filter((name) => classes.has(name))
      .map((name) => item(`fault-${name}`, faultWords[name])),
    ...[...kinds].map(([mark, names]) => item(mark, [...names].join(', '))),
    model.nodes.some(({ absences }) => absences.length > 0) && item('mark-absent', 'not in the cluster'),
    model.data.results.clocks.length > 0 &&
      h(
        'span',
        {},
        h('span', { class: 'line' }),
        'wall clock',
        h('span', { class: 'line dashed' }),
        'monotonic clock',
      ),
  );
}
