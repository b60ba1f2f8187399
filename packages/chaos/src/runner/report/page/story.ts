import { button, h, section } from '@seaworthy/porcupine/page';
import type { StoryEvent } from '../data.ts';
import type { Context } from './context.ts';
import * as format from './format.ts';
import type { Logs } from './logs.ts';
import { around, spanOfViolation } from './span.ts';
import { describeEvent } from './story-text.ts';
import type { Timeline } from './timeline.ts';

/**
 * How many events of a long series of faults, steps and leaders are shown initially: before the story's first
 * operation, and after it.
 */
const SHOWN = { before: { first: 2, last: 3 }, between: { first: 6, last: 4 } };

/**
 * The section that shows the events of the first violation in chronological order. Undefined if the run has no
 * violation with a known time.
 */
export function makeStory({ model }: Context, timeline: Timeline, logs?: Logs): HTMLElement | undefined {
  const { story } = model.data;
  if (story === undefined) return undefined;
  const last = story.events.findLast(({ isEvidence }) => isEvidence);
  const row = (event: StoryEvent): HTMLElement => {
    const { label, text, detail, operation } = describeEvent(model, event);
    const { time, kind, isEvidence } = event;
    const visit = (): void => {
      if (operation === undefined)
        return timeline.showOperations([], spanOfViolation({ from: time, to: time }));
      timeline.showOperations([operation.number], around(operation.start, operation.end, 2));
      timeline.pinOperation(operation.number);
    };
    return h(
      'li',
      { class: `event event-${kind}${isEvidence ? ' evidence' : ''}${event === last ? ' last' : ''}` },
      button(format.moment(time), visit, { class: 'link time', title: 'Show in the timeline' }),
      h('span', { class: 'label' }, label),
      h(
        'span',
        { class: 'what' },
        h(operation === undefined && kind !== 'log' ? 'span' : 'code', {}, text),
        detail !== '' && h('span', { class: 'hint' }, ` ${detail}`),
        event === last && h('strong', {}, ' The violation becomes visible here.'),
      ),
      logs?.hasTimes === true &&
        button('logs', () => logs.showMoment(time), {
          class: 'link',
          attributes: { 'aria-label': `Logs at ${format.moment(time)}` },
        }),
    );
  };
  const runs = splitAtOperations(story.events);
  const hasPreamble = runs[1]?.[0] !== last;
  const rows = runs.flatMap((run, at) =>
    fold(run, at === 0 && hasPreamble ? SHOWN.before : SHOWN.between, row),
  );
  const everything = spanOfViolation({ from: story.from, to: story.to });
  return section(
    'story',
    'What happened',
    'The first violation, with the faults and leaders around it. An operation is listed at the time of its answer, or of its invocation if its outcome is unknown. A fault is listed at the time when its injection began.',
    model.data.results.reasons[0]?.includes(story.sentence) !== true &&
      h('p', { class: 'sentence' }, format.visible(story.sentence)),
    h('ol', { class: 'story' }, ...rows),
    story.remark !== undefined && h('p', { class: 'story-remark' }, story.remark),
    h(
      'p',
      { class: 'story-actions' },
      button('Show this range in the timeline', () => timeline.showOperations([], everything)),
      logs !== undefined && story.words.length > 0 && h('span', { class: 'hint' }, 'Search the logs for'),
      ...(logs?.makeSearchButtons() ?? []),
    ),
  );
}

/**
 * Groups the events. Each operation, log line and piece of evidence is a group of its own, and the events between them
 * form one group.
 */
function splitAtOperations(events: readonly StoryEvent[]): StoryEvent[][] {
  const runs: StoryEvent[][] = [[]];
  for (const event of events) {
    if (event.isEvidence || event.kind === 'operation' || event.kind === 'log') runs.push([event], []);
    else runs.at(-1)?.push(event);
  }
  return runs;
}

function fold(
  events: readonly StoryEvent[],
  { first, last }: typeof SHOWN.between,
  row: (event: StoryEvent) => HTMLElement,
): HTMLElement[] {
  const hidden = events.slice(first, -last);
  if (hidden.length < 3) return events.map(row);
  const faults = hidden.filter(({ kind }) => kind === 'fault').length;
  const among = faults === 0 ? '' : `, with ${format.plural(faults, 'fault')}`;
  const more: HTMLElement = h(
    'li',
    { class: 'event more' },
    button(`Show ${hidden.length} more events${among}`, () => more.replaceWith(...hidden.map(row)), {
      class: 'link',
    }),
  );
  return [...events.slice(0, first).map(row), more, ...events.slice(-last).map(row)];
}
