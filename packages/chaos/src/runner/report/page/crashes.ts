import { button, h, section } from '@seaworthy/porcupine/page';

import type { Context } from './context.ts';
import * as format from './format.ts';
import { spanOfViolation } from './span.ts';
import type { Timeline } from './timeline.ts';

/** The section of exits and restarts that the runner did not cause; undefined if there are none. */
export function makeCrashes({ model }: Context, timeline: Timeline): HTMLElement | undefined {
  const { crashes = [], exits = [] } = model.data.results;
  if (crashes.length + exits.length === 0) return undefined;
  return section(
    'crashes',
    crashes.length > 0 ? 'Crashes' : 'Exits',
    crashes.length > 0
      ? 'The runner did not cause these exits and restarts. Each is shown with the error in its log, or else the last lines.'
      : '',
    ...crashes.map(({ description, time, isAtStart, log }) =>
      h(
        'article',
        { class: 'violation' },
        h('p', { class: 'sentence' }, format.visible(description)),
        h(
          'p',
          { class: 'hint' },
          `At ${format.moment(time)}${isAtStart ? ', while the system started' : ''}.`,
        ),
        log.length > 0 && h('pre', { class: 'log' }, log.map(format.logLine).join('\n')),
        button('Show in the timeline', () =>
          timeline.showOperations([], spanOfViolation({ from: time, to: time })),
        ),
      ),
    ),
    ...exits.map(({ description, time }) =>
      h(
        'p',
        { class: 'hint' },
        `At ${format.moment(time)}, ${format.visible(description)}. This exit violates no rule.`,
      ),
    ),
  );
}
