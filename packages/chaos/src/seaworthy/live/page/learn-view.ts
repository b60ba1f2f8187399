import { effect, signal, untracked } from '@preact/signals';
import {
  badge,
  button,
  card,
  clusterCard,
  emptyState,
  eventsCard,
  field,
  fieldsOf,
  h,
  isFile,
  logsCard,
  notice,
  shown,
  type Frame,
  type View,
} from '@seaworthy/kv-server/live/page';
import { visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { failure, faultStatus, injectFault } from './fault-feed.ts';
import {
  answer,
  beginStep,
  exchanges,
  leaderOf,
  MIN_NODES,
  stepsFor,
  type Exchange,
  type Step,
} from './lesson.ts';
import { recordingView } from './recording-view.ts';

const position = signal(0);
/** Whether the step's action has been started. Running the action twice would derail the lesson. */
const hasActed = signal(false);
/** Whether the step's goal was reached; stays true whatever the cluster does next. */
let isLearned = false;

export const learnView: View = { name: 'Learn', path: 'learn', render, hasTimeline: true };

function go(next: number): void {
  hasActed.value = false;
  beginStep();
  isLearned = false;
  position.value = next;
}

/** Begins the lesson again when the server has been restarted, because its cluster is a new one. */
export function restartLessonWithServer(): void {
  let known: string | undefined;
  effect(() => {
    const token = faultStatus.value?.token ?? known;
    if (token !== known) untracked(() => go(0));
    known = token;
  });
}

function render(): VNode {
  if (isFile.value) return recordingView();
  const { recording } = shown.value;
  // The lesson always acts on the current state of the cluster, even while the picture replays the past.
  const now = recording.frameAt(recording.to);
  if (now === null) return emptyState('Waiting for the cluster…');
  if (now.nodes.size < MIN_NODES)
    return emptyState(
      `The lesson needs at least ${MIN_NODES} nodes`,
      'A smaller cluster cannot survive the loss of its leader. Start it again with --nodes 5.',
    );
  return h(
    'div',
    { class: 'workbench learn' },
    h('div', { class: 'workbench-side' }, lessonCard(stepsFor(now.nodes.size), now), eventsCard()),
    h('div', { class: 'workbench-cluster' }, clusterCard(), logsCard()),
  );
}

function lessonCard(steps: readonly Step[], frame: Frame): VNode {
  const at = position.value;
  const step = steps[at] as Step;
  isLearned ||= (step.act === undefined || hasActed.value) && step.isDone(frame);
  const isSpoilt = step.isSpoilt === true;
  const beginAgain = async (): Promise<void> => {
    await injectFault({ do: isSpoilt ? 'begin-anew' : 'heal' });
    go(
      step.follows === true ? steps.findLastIndex((each, index) => index < at && each.follows !== true) : at,
    );
  };
  return card(
    { title: 'How Raft works', hint: `Step ${at + 1} of ${steps.length}`, class: 'lesson' },
    h('progress', {
      max: steps.length,
      value: at + Number(isLearned),
      'aria-label': 'Progress of the lesson',
    }),
    h(
      'div',
      { class: 'lesson-step', 'aria-live': 'polite' },
      h('h3', null, step.title),
      h('p', null, step.text),
      step.act === undefined ? question(frame) : action(step, frame),
      failure.value === '' ? null : notice('bad', visible(failure.value)),
      exchanges.value.length === 0
        ? null
        : h('ul', { class: 'exchanges' }, ...exchanges.value.map(exchangeLine)),
      isLearned
        ? h('p', { class: 'learned' }, step.lesson)
        : hasActed.value
          ? h('p', { class: 'hint' }, 'Watch the cluster…')
          : null,
    ),
    h(
      'div',
      { class: 'bar lesson-buttons' },
      button(
        isSpoilt ? 'Heal all and reset the verdict' : 'Heal all and try again',
        () => void beginAgain(),
        { kind: 'quiet' },
      ),
      button('Back', () => go(at - 1), { disabledBecause: at === 0 ? 'This is the first step' : null }),
      at === steps.length - 1
        ? null
        : button('Next', () => go(at + 1), {
            kind: 'primary',
            disabledBecause: isLearned ? null : 'Finish this step first',
          }),
    ),
  );
}

function action(step: Step, frame: Frame): VNode {
  const act = ({ currentTarget }: MouseEvent): void => {
    // On a phone the picture is below the lesson, and this scrolls it into view.
    (currentTarget as Element).closest('.lesson-step')?.scrollIntoView();
    hasActed.value = true;
    // The action rejects only if the learner has left the step.
    step.act?.(frame).catch(() => undefined);
  };
  const needsLeader = step.concernsLeader === true && leaderOf(frame) === '';
  return h(
    'div',
    null,
    button(step.action ?? 'Go', act, {
      kind: 'primary',
      disabledBecause: hasActed.value ? 'Already done' : needsLeader ? 'There is no leader yet' : null,
    }),
  );
}

function exchangeLine({ request, response, isGood }: Exchange): VNode {
  const tone = response === null ? 'neutral' : isGood ? 'good' : 'bad';
  return h('li', null, request, ' ', badge(tone, visible(response ?? 'waiting…')));
}

/**
 * Renders the step's question. In the first step the learner picks a node, and in the last step types an explanation.
 */
function question(frame: Frame): VNode {
  if (position.value === 0)
    return h(
      'div',
      { class: 'bar', role: 'group', 'aria-label': 'The leader is' },
      ...[...frame.nodes.keys()]
        .sort()
        .map((name) => button(name, () => (answer.value = name), { isPressed: answer.value === name })),
      answer.value === '' || isLearned ? null : h('span', { class: 'hint' }, 'No. Look for the star.'),
    );
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    answer.value = fieldsOf(event)('words');
  };
  return h(
    'form',
    { class: 'stack', onSubmit },
    field('Because…', h('textarea', { name: 'words', rows: 3, required: true, minLength: 11 })),
    h('div', null, button('Compare with ours', 'submit', { kind: 'primary' })),
  );
}
