import { button, h } from './dom.ts';
import type { EdgeType, Example, ExampleEdge, ExampleTransaction } from './example.ts';
import { count, plural } from './format.ts';

/** The callbacks that are called when the user clicks a part of an anomaly, to show that part on the timeline. */
export interface ExampleLinks {
  readonly all: () => void;
  readonly transaction: (id: number) => void;
  /** @param edge a position in {@link Example.edges}. */
  readonly edge: (edge: number) => void;
}

/**
 * The longest cycle that is drawn as a ring. A longer cycle is drawn as a column, with each sentence beside its arrow.
 */
const LONGEST_RING = 6;

const edgeNames: Readonly<Record<EdgeType, string>> = {
  ww: 'write, then write',
  wr: 'write, then read',
  rw: 'read, then write',
  process: 'session order',
  realtime: 'real-time order',
};

const outcomeWords = { ok: 'committed', fail: 'failed', info: 'outcome unknown' } as const;

/**
 * Draws a transaction anomaly: its names, what happened, and a box for each transaction. The boxes are joined by arrows
 * if they form a cycle. A collapsed example is not drawn until it is opened.
 */
export function drawExample(
  example: Example,
  links: ExampleLinks,
  { isOpen, allowedBy }: { readonly isOpen: boolean; readonly allowedBy?: string | undefined },
): HTMLElement {
  const summary = h(
    'summary',
    {},
    h('h3', {}, example.name),
    example.type !== example.name && h('span', { class: 'tag' }, example.type),
    allowedBy !== undefined && h('span', { class: 'tag allowed' }, `allowed by ${allowedBy}`),
    h('span', { class: 'hint' }, hintOf(example)),
  );
  const details = h('details', { class: 'example' }, summary);
  const fill = (): void => details.append(...bodyOf(example, links));
  details.open = isOpen;
  if (isOpen) fill();
  else details.addEventListener('toggle', fill, { once: true });
  return details;
}

function hintOf({ violates, count: times, transactions, edges, omitted }: Example): string {
  const size = edges.length < transactions.length ? edges.length : edges.length + omitted;
  return [
    violates.length > 0 && `Violates ${violates.join(', ')} and all stronger levels.`,
    size > 0 && `A cycle of ${plural(size, 'transaction')}.`,
    times !== undefined && times > 1 && `One of ${count(times)} occurrences.`,
  ]
    .filter((part) => part !== false)
    .join(' ');
}

function bodyOf(example: Example, links: ExampleLinks): HTMLElement[] {
  const { sentence, edges, transactions, omitted } = example;
  const others = transactions.slice(edges.length);
  return [
    h('p', { class: 'example-sentence' }, sentence),
    edges.length > 0 && drawCycle(example, links),
    edges.length > 0 && others.length > 0 && h('p', { class: 'hint' }, 'Also named above:'),
    others.length > 0 && h('div', { class: 'boxes' }, ...others.map((one) => drawBox(one, edges, links))),
    omitted > 0 && h('p', { class: 'hint' }, `Left out: ${plural(omitted, 'further transaction')}.`),
    button('Show in the timeline', links.all),
  ].filter((part) => part !== false);
}

/**
 * Draws a cycle. The style sheet arranges the same elements as a ring if the cycle has 2 to `LONGEST_RING` edges and
 * there is enough space, and otherwise as a column.
 */
function drawCycle({ edges, transactions }: Example, links: ExampleLinks): HTMLElement {
  const size = edges.length;
  const isRing = size >= 2 && size <= LONGEST_RING;
  const parts = edges.flatMap((edge, i) => {
    const box = drawBox(transactions[i]!, edges, links);
    const arrow = drawArrow(edge, i, links);
    if (isRing) placeInRing(box, arrow, i, size);
    return [box, arrow];
  });
  const isClosed = edges.at(-1)!.to === edges[0]!.from;
  return h(
    'div',
    { class: isRing ? 'cycle ring' : 'cycle' },
    h(
      'div',
      {
        class: `cycle-graph edge-${edges.at(-1)!.type}${isClosed ? ' closed' : ''}`,
        attributes: { role: 'group', 'aria-label': 'The cycle: each transaction must come before the next' },
      },
      ...parts,
    ),
    isRing &&
      h(
        'ol',
        { class: 'cycle-reasons' },
        ...edges.map((edge, i) =>
          h(
            'li',
            { class: `edge-${edge.type}` },
            h('span', { class: 'edge-number' }, String(i + 1)),
            h(
              'div',
              {},
              button(`T${edge.from} before T${edge.to}`, () => links.edge(i), { class: 'link' }),
              h('span', { class: 'hint' }, ` ${edgeNames[edge.type]}`),
              h('p', {}, edge.sentence),
            ),
          ),
        ),
      ),
  );
}

/**
 * Places a box and its arrow in a ring, on a grid whose odd rows and columns hold the boxes. The ring runs clockwise
 * from the top left. If the number of boxes is odd, the bottom box spans the whole row.
 */
function placeInRing(box: HTMLElement, arrow: HTMLElement, i: number, size: number): void {
  const rows = Math.ceil(size / 2);
  const isRight = i >= 1 && i <= rows;
  const row = 2 * (isRight ? i - 1 : (size - i) % size) + 1;
  const isWide = size % 2 === 1 && i === rows;
  box.style.setProperty('--area', `${row} / ${isWide ? '1 / auto / 4' : isRight ? 3 : 1}`);
  const [direction, area] =
    i === 0
      ? ['right', '1 / 2']
      : i < rows
        ? ['down', `${row + 1} / 3`]
        : i === rows && !isWide
          ? ['left', `${row} / 2`]
          : ['up', `${row - 1} / 1`];
  arrow.style.setProperty('--area', area);
  arrow.classList.add(direction);
  arrow.classList.toggle('paired', size === 2);
}

function drawArrow(edge: ExampleEdge, i: number, links: ExampleLinks): HTMLElement {
  const label = edge.key === null ? edge.type : `${edge.type} on ${edge.key}`;
  const link = button('', () => links.edge(i), {
    class: 'edge-label',
    title: edge.sentence,
    attributes: {
      'aria-label': `${i + 1} ${label}: T${edge.from} before T${edge.to}. Show in the timeline`,
    },
  });
  link.append(
    h('span', { class: 'edge-number' }, String(i + 1)),
    ' ',
    h('span', { class: 'edge-text' }, label),
  );
  return h('div', { class: `arrow edge-${edge.type}` }, link, h('p', {}, edge.sentence));
}

function drawBox(
  { id, outcome, details, steps }: ExampleTransaction,
  edges: readonly ExampleEdge[],
  links: ExampleLinks,
): HTMLElement {
  const attributes = { 'aria-label': `T${id}: show in the timeline` };
  // A click anywhere in the box counts, including on its button. A drag that selects text does not.
  const click = (event: Event): void => {
    if (event.target instanceof HTMLButtonElement || getSelection()?.isCollapsed !== false)
      links.transaction(id);
  };
  return h(
    'div',
    { class: `box outcome-${outcome ?? 'info'}`, on: { click } },
    h(
      'p',
      { class: 'box-head' },
      h('button', { class: 'link', attributes: { type: 'button', ...attributes } }, `T${id}`),
      outcome !== null && h('span', { class: 'box-outcome' }, outcomeWords[outcome]),
      h('span', { class: 'hint' }, details),
    ),
    h(
      'ol',
      { class: 'steps' },
      ...steps.map((step) =>
        h(
          'li',
          { class: `step-${step.kind}` },
          h(step.kind === 'key' ? 'strong' : 'span', {}, step.text),
          ...step.edges.map((i) =>
            h('span', { class: `edge-number edge-${edges[i]!.type}`, title: `edge ${i + 1}` }, String(i + 1)),
          ),
        ),
      ),
    ),
  );
}
