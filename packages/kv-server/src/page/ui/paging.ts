import { count } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { navigate, route } from '../router.ts';
import { button } from './button.ts';

/** Pages through a list that is in memory. The number of the page is a parameter of the route. */
export class Paging {
  readonly #parameter: string;
  readonly #size: number;

  constructor(parameter: string, size: number) {
    this.#parameter = parameter;
    this.#size = size;
  }

  rowsOf<Row>(all: readonly Row[]): readonly Row[] {
    const page = this.#pageOf(all.length);
    return all.slice((page - 1) * this.#size, page * this.#size);
  }

  /** The paging controls, or null if all rows fit on one page. */
  controls(total: number, what: string): VNode | null {
    if (total <= this.#size) return null;
    const [page, last] = [this.#pageOf(total), Math.ceil(total / this.#size)];
    const { path, params } = route.value;
    const to = (text: string, wanted: number): VNode =>
      button(text, () => navigate(path, { ...params, [this.#parameter]: String(wanted) }), {
        label: `${text} page of ${what}`,
        disabledBecause: wanted === page ? 'There is no further page' : null,
      });
    const range = `${count((page - 1) * this.#size + 1)}–${count(Math.min(total, page * this.#size))}`;
    return h(
      'div',
      { class: 'bar paging' },
      h('p', { class: 'hint' }, `${range} of ${count(total)}`),
      h(
        'div',
        { class: 'group' },
        to('First', 1),
        to('Previous', Math.max(1, page - 1)),
        to('Next', Math.min(last, page + 1)),
        to('Last', last),
      ),
    );
  }

  #pageOf(total: number): number {
    const wanted = Math.floor(Number(route.value.params[this.#parameter])) || 1;
    return Math.max(1, Math.min(wanted, Math.ceil(total / this.#size)));
  }
}
