import { button, chips, h, searchBox, select, walkButtons } from '../../page/index.ts';
import type { Example } from '../../page/index.ts';
import { outcomes } from '../data.ts';
import type { Context } from './context.ts';
import { ExampleTour } from './example-tour.ts';
import { everything } from './filter.ts';
import type { Filter } from './filter.ts';
import * as format from './format.ts';
import { laneName } from './model.ts';
import type { Timeline } from './timeline.ts';
import type { Tour } from './tour.ts';

/** If there are more keys than this, the user has to find a key with the search box. */
const mostKeys = 2_000;

export interface Toolbar {
  readonly element: HTMLElement;
  readonly focusSearch: () => void;
}

/** Filters and search on the left, zoom on the right. */
export function makeToolbar(context: Context, timeline: Timeline, tour: Tour | ExampleTour): Toolbar {
  const { model } = context;
  const { operations } = model.data;
  const key = keySelect(context);
  const example = exampleSelect(context, tour);
  const processes = [...new Set(model.process)].sort((a, b) => a - b);
  const process = select(
    'Process',
    'all processes',
    processes.map((number) => [String(number), format.clip(laneName(model, number), 40)]),
  );
  const walk = (direction: 1 | -1): void => timeline.step(direction);
  const search = searchBox('Search', `Search ${model.noun}s by value or key`, () => update(), walk);
  const types = chips(
    'Types',
    operations.types.map(({ name }) => name),
    () => update(),
  );
  const kinds = chips('Outcomes', present(context), () => update(), 'mark-');
  const alone = chips('Others', ['only these'], () => update());
  const found = h('output', { class: 'found', attributes: { 'aria-live': 'polite' } });
  const update = (): void =>
    context.setFilter({
      partition: key.value === '' ? undefined : Number(key.value),
      example: context.filter.example,
      edge: context.filter.edge,
      process: process.value === '' ? undefined : Number(process.value),
      search: search.value,
      types: types.chosen(),
      outcomes: kinds.chosen(),
      alone: alone.chosen().size > 0,
    });
  const reset = button('Clear', () => context.setFilter(everything), { class: 'quiet' });
  /** Updates the controls from the filter, which other parts of the page can also change. */
  const say = (): void => {
    const { filter, selection } = context;
    key.value = filter.partition === undefined ? '' : String(filter.partition);
    example.value = filter.example === undefined ? '' : String(filter.example);
    process.value = filter.process === undefined ? '' : String(filter.process);
    if (search.value !== filter.search) search.value = filter.search;
    types.choose(filter.types);
    kinds.choose(filter.outcomes);
    alone.choose(new Set(filter.alone ? ['only these'] : []));
    const all = format.plural(model.count, model.noun);
    found.textContent =
      selection.matches === model.count ? all : `${format.count(selection.matches)} of ${all}`;
    reset.hidden = isEmpty(filter);
  };
  for (const input of [key, process]) input.addEventListener('change', update);
  context.on('filter', say);
  say();
  return {
    element: h(
      'div',
      { class: 'toolbar', attributes: { role: 'toolbar', 'aria-label': 'Filter and zoom' } },
      kinds.element,
      types.element,
      key,
      example,
      process,
      search,
      walkButtons(walk),
      alone.element,
      found,
      reset,
      zoomButtons(context, timeline, tour),
    ),
    focusSearch: () => search.focus(),
  };
}

function present({ model }: Context): readonly string[] {
  const seen = new Set(model.outcome);
  return outcomes.filter((_, i) => seen.has(i));
}

function keySelect({ model }: Context): HTMLSelectElement {
  const { partitions } = model.data;
  const named = partitions.flatMap(({ key }, i) =>
    key === null ? [] : [[String(i), format.key(key)] as const],
  );
  const shown =
    named.length > mostKeys
      ? []
      : named.toSorted(([, a], [, b]) => a.localeCompare(b, 'en', { numeric: true }));
  const element = select('Key', named.length > mostKeys ? 'search for a key' : 'all keys', shown);
  element.hidden = named.length < 2;
  return element;
}

function exampleSelect(context: Context, tour: Tour | ExampleTour): HTMLSelectElement {
  const examples = context.model.data.transactions?.examples ?? [];
  const label = ({ name, type }: Example): string =>
    examples.filter((other) => other.name === name).length > 1 ? `${name} (${type})` : name;
  const names = examples.map((example, i) => [String(i), label(example)] as const);
  const element = select('Anomaly', 'all transactions', names);
  element.hidden = examples.length === 0;
  element.addEventListener('change', () => {
    if (element.value === '') context.setFilter(everything);
    else if (tour instanceof ExampleTour) tour.show(Number(element.value));
  });
  return element;
}

function zoomButtons(context: Context, timeline: Timeline, tour: Tour | ExampleTour): HTMLElement {
  const { view, model } = context;
  const scale = chips('Axis', ['time'], () => context.setScale(scale.chosen().size > 0 ? 'time' : 'order'));
  const { violations } = model;
  return h(
    'span',
    { class: 'push' },
    model.data.times !== null && scale.element,
    h(
      'span',
      { class: 'group' },
      violations.length > 0 &&
        button(violations.length === 1 ? 'Violation' : 'Next violation', () => tour.next(), {
          class: 'alarm',
        }),
      button('−', () => timeline.show(view.zoomed(2)), { attributes: { 'aria-label': 'Zoom out' } }),
      button('+', () => timeline.show(view.zoomed(0.5)), { attributes: { 'aria-label': 'Zoom in' } }),
      button('Everything', () => timeline.show(view.whole)),
    ),
  );
}

function isEmpty(filter: Filter): boolean {
  return (
    filter.partition === undefined &&
    filter.example === undefined &&
    filter.process === undefined &&
    filter.search.trim() === '' &&
    filter.types.size === 0 &&
    filter.outcomes.size === 0 &&
    !filter.alone
  );
}
