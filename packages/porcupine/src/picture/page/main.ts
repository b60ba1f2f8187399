import { attachPointer, keyTable, masthead, section } from '../../page/index.ts';
import type { PictureData } from '../data.ts';
import { Context } from './context.ts';
import { ExampleTour } from './example-tour.ts';
import { makeAllowed, makeForbidden, makeMistakes } from './examples.ts';
import { makeHeader } from './header.ts';
import { makeExcerptNotice, makeIsolationHeader } from './isolation-header.ts';
import { attachKeyboard, keysOf } from './keyboard.ts';
import { makeLegend } from './legend.ts';
import { makeMinimap } from './minimap.ts';
import { makeModel } from './model.ts';
import { Timeline } from './timeline.ts';
import { makeToolbar } from './toolbar.ts';
import { Tour } from './tour.ts';
import { makeViolations } from './violations.ts';

function build(): void {
  const root = document.getElementById('picture');
  const source = document.getElementById('picture-data')?.textContent;
  if (root === null || source === undefined) throw new Error('this page holds no picture');
  const model = makeModel(JSON.parse(source) as PictureData);
  const context = new Context(model);
  const timeline = new Timeline(context);
  const minimap = makeMinimap(context);
  const { transactions } = model.data;
  const makeHistory = (tour: Tour | ExampleTour): HTMLElement => {
    const toolbar = makeToolbar(context, timeline, tour);
    attachPointer(timeline);
    attachKeyboard(timeline, toolbar.focusSearch, () => tour.next());
    return section(
      'timeline',
      'The history',
      'Drag to pan, scroll or pinch to zoom, shift-drag to zoom into a range, click to pin.',
      makeExcerptNotice(model),
      toolbar.element,
      minimap.element,
      timeline.element,
      makeLegend(context),
      keyTable(keysOf(model)),
    );
  };
  const show = (tour: Tour | ExampleTour, ...parts: (HTMLElement | undefined)[]): void => {
    root.before(masthead('History checker'));
    root.append(...parts.filter((part) => part !== undefined));
    if (model.data.verdict === 'invalid') tour.next();
  };
  if (transactions === undefined) {
    const tour = new Tour(context, timeline);
    show(tour, makeHeader(model), makeHistory(tour), makeViolations(model, tour));
  } else {
    const tour = new ExampleTour(context, timeline);
    const header = makeIsolationHeader(model.data, transactions);
    const anomalies = [makeForbidden(transactions, tour), makeAllowed(transactions, tour)];
    show(tour, header, makeMistakes(transactions), ...anomalies, makeHistory(tour));
  }
  Object.defineProperty(window, 'porcupinePicture', { value: { context, timeline } });
}

build();
