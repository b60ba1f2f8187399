import { h } from './dom.ts';
import { count, visible } from './format.ts';

/** A collapsible section whose content is created when it is first opened. */
export function disclosure(summary: string, make: () => HTMLElement): HTMLElement {
  const details = h('details', { class: 'further' }, h('summary', {}, visible(summary)));
  details.addEventListener('toggle', () => details.append(make()), { once: true });
  return details;
}

/** A collapsed list that shows the first `most` items, and says how many more there are. */
export function listOthers<T>(
  summary: string,
  others: readonly T[],
  most: number,
  make: (other: T) => HTMLElement,
  whereMore = '',
): HTMLElement {
  const more = others.length - most;
  return h(
    'details',
    { class: 'others' },
    h('summary', {}, summary),
    ...others.slice(0, most).map(make),
    more > 0 && h('p', { class: 'hint' }, `${count(more)} more${whereMore}.`),
  );
}
