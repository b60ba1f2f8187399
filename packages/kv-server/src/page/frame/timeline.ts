import type { VNode } from 'preact';

import { h } from '../element.ts';
import { ago, timeOfDay } from '../format.ts';
import { close, isFile, moment, play, save, shift, shown, speed, STEP_MS, walk } from '../state.ts';
import { button, termClass } from '../ui/index.ts';
import { chooseRecording } from './choose-recording.ts';
import { leaderTerms } from './leader-terms.ts';

const MAX_MARKS = 300;
/** Choosing a speed in the live view replays this much of the past. */
const BACK_MS = 10_000;
export const SPEEDS = [
  ['0', 'Replay…'],
  ['1', 'real time'],
  ['0.1', '10 × slower'],
  ['0.01', '100 × slower'],
  ['0.001', '1000 × slower'],
] as const;

/** Starts a replay at the time shown. In the live view, it replays the last few seconds. */
export function replay(wanted: number): void {
  const { recording, at } = shown.value;
  play(moment.value === null ? Math.max(recording.from, recording.to - BACK_MS) : at, wanted);
}

/**
 * The time line below the views that can show the past. It shows which node was the leader at each time, and has the
 * replay controls.
 */
export function timeline(): VNode {
  const isPast = moment.value !== null || isFile.value;
  return h(
    'footer',
    { class: isPast ? 'time-bar past' : 'time-bar', 'aria-label': 'Time line' },
    h(
      'div',
      { class: 'time-row' },
      h('div', { class: 'time-toggle' }, toggle()),
      h('div', { class: 'time-track' }, caption(), track()),
      h(
        'div',
        { class: 'group time-steps' },
        button('‹', () => walk(-1), { label: 'Previous event' }),
        button('›', () => walk(1), { label: 'Next event' }),
      ),
      h(
        'select',
        {
          class: 'wide-only',
          'aria-label': 'Speed',
          value: String(speed.value),
          onChange: ({ currentTarget }: { readonly currentTarget: HTMLSelectElement }) =>
            replay(Number(currentTarget.value)),
        },
        ...SPEEDS.map(([value, name]) => h('option', { value }, name)),
      ),
      h(
        'div',
        { class: 'group time-files' },
        button('Save recording', save),
        button('Open recording', chooseRecording),
      ),
    ),
  );
}

function toggle(): VNode {
  if (isFile.value) return button('Close file', close, { kind: 'primary' });
  if (moment.value !== null) return button('Back to now', () => (moment.value = null), { kind: 'primary' });
  return button('Pause', () => (moment.value = shown.value.recording.to));
}

function caption(): VNode {
  const { recording, at, present } = shown.value;
  const time = timeOfDay(at, speed.value < 1);
  const [sentence, end] = isFile.value
    ? [`You are viewing a recording of ${new Date(at).toLocaleDateString()}`, time]
    : moment.value !== null
      ? [`You are viewing the cluster as it was ${ago(present - at)} ago`, time]
      : ['Who led when, with a mark for each event. Drag to go back in time.', 'now'];
  return h(
    'div',
    { class: 'time-caption' },
    h('span', null, recording.latest === null ? '' : timeOfDay(Math.min(at, recording.from))),
    h('span', { class: 'time-sentence wide-only' }, sentence),
    h('b', null, end),
  );
}

function track(): VNode {
  const { recording, at, present: to } = shown.value;
  const { frames, formatted } = recording;
  // An event may be older than the recording, and a click on it shows that moment.
  const from = Math.min(at, recording.from);
  const percent = (milliseconds: number): string =>
    `${((100 * milliseconds) / Math.max(1, to - from)).toFixed(2)}%`;
  const stretch = (begin: number, end: number, kind: string, text: string): VNode =>
    h(
      'div',
      { class: `time-term ${kind}`, style: { left: percent(begin - from), width: percent(end - begin) } },
      h('span', null, text),
    );
  const unseen = (begin: number, end: number): VNode | null =>
    begin < end ? stretch(begin, end, 'unseen', 'unknown') : null;
  const terms = leaderTerms(frames);
  const stretches = terms.flatMap(({ begin, end, leader, term }, position) => [
    unseen(terms[position - 1]?.end ?? from, begin),
    leader === null
      ? stretch(begin, end, 'no-leader', 'no leader')
      : stretch(begin, end, termClass(term), `${leader}, term ${term}`),
  ]);
  const marks = formatted
    .filter((each) => each.at >= from && each.at <= to)
    .slice(-MAX_MARKS)
    .map((each) =>
      h('i', {
        class: each.type === 'deed' ? 'time-mark fault' : 'time-mark',
        style: { left: percent(each.at - from) },
      }),
    );
  return h(
    'div',
    { class: 'time-slider' },
    h(
      'div',
      { class: 'time-terms', 'aria-hidden': 'true' },
      ...stretches,
      unseen(recording.to, to),
      ...marks,
    ),
    h('input', {
      type: 'range',
      min: 0,
      max: Math.ceil(to - from),
      value: Math.ceil(at - from),
      'aria-label': 'Time shown',
      'aria-valuetext': moment.value === null ? 'now' : `${timeOfDay(at)}, ${ago(to - at)} ago`,
      onInput: ({ currentTarget }: { readonly currentTarget: HTMLInputElement }) =>
        (moment.value = Math.min(to, from + Number(currentTarget.value))),
      onKeyDown: (event: KeyboardEvent) => {
        if (event.key !== 'ArrowLeft' && event.key !== 'ArrowRight') return;
        event.preventDefault();
        shift(event.key === 'ArrowLeft' ? -STEP_MS : STEP_MS);
      },
    }),
  );
}
