import { drawExample, h, section } from '../../page/index.ts';
import type { TransactionsData } from '../data.ts';
import type { ExampleTour } from './example-tour.ts';
import * as format from './format.ts';

/** An anomaly with more transactions than this starts collapsed, unless it is the first anomaly. */
const mostOpen = 8;

const hint = 'The shortest example of each kind. Click a transaction or an edge to see it in the history.';

/** The anomalies that the level forbids; undefined if there are none. */
export function makeForbidden(
  { examples, forbidden }: TransactionsData,
  tour: ExampleTour,
): HTMLElement | undefined {
  if (forbidden === 0) return undefined;
  const drawn = examples
    .slice(0, forbidden)
    .map((example, i) =>
      drawExample(example, tour.linksOf(i), { isOpen: i === 0 || example.transactions.length <= mostOpen }),
    );
  return section('violations', 'Anomalies', hint, ...drawn);
}

/** The anomalies that only other levels forbid; undefined if there are none. */
export function makeAllowed(
  { examples, forbidden, isolation }: TransactionsData,
  tour: ExampleTour,
): HTMLElement | undefined {
  if (forbidden === examples.length) return undefined;
  const drawn = examples.slice(forbidden).map((example, i) =>
    drawExample(example, tour.linksOf(forbidden + i), {
      isOpen: forbidden + i === 0,
      allowedBy: isolation,
    }),
  );
  return section('allowed', 'Anomalies that this level allows', forbidden === 0 ? hint : undefined, ...drawn);
}

/** Signs that the test is at fault; undefined if there are none. */
export function makeMistakes({ mistakes }: TransactionsData): HTMLElement | undefined {
  if (mistakes.length === 0) return undefined;
  return section(
    'mistakes',
    'Possible mistakes in the test',
    'Rule these out before you blame the database.',
    h('ul', { class: 'mistakes' }, ...mistakes.map((sentence) => h('li', {}, format.visible(sentence)))),
  );
}
