import {
  requestJson,
  fieldsOf,
  h,
  nowView,
  shown,
  summaryOf,
  type Frame,
} from '@seaworthy/kv-server/live/page';
import { visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import type { KeyViolation } from '../checked-load.ts';
import { injectFault, statusMessage, faultStatus } from './fault-feed.ts';

/** One step of the lesson: an action, and what it teaches. */
interface Step {
  readonly title: string;
  readonly text: string;
  readonly action?: string;
  readonly act?: (frame: Frame) => Promise<unknown>;
  /** Whether the action targets the leader, and so needs one. */
  readonly concernsLeader?: boolean;
  /** Whether the step's goal is reached. */
  readonly isDone: (frame: Frame) => boolean;
  readonly lesson: string;
  /** Whether the step makes the history non-linearizable, so that the verdict must be reset. */
  readonly isSpoilt?: boolean;
}

const step = signal(0);
const answer = signal('');
/** The leader when the step began. */
let leaderBefore = '';
/** The outcome of the lesson's writes, by the side of the partition that they were sent to. */
const written = signal<Readonly<Record<string, string>>>({});
/** Whether the current step's goal was reached; stays true whatever the cluster does next. */
let isLearned = false;
/** The timeout of a write to the minority, which cannot commit it. */
const GIVE_UP_MS = 2_500;
/** A majority accepts as soon as it has a leader. */
const TIMEOUT_MS = 15_000;
const RETRY_MS = 250;

function showWritten(side: string, outcome: string): void {
  written.value = { ...written.value, [side]: outcome };
}

/** Retries until the write is accepted; a put of the same value is idempotent. */
async function write(side: string, value: string): Promise<void> {
  showWritten(side, '');
  const end = AbortSignal.timeout(TIMEOUT_MS);
  while (written.value[side] !== 'accepted' && !end.aborted) {
    showWritten(side, await tryToWrite('', value, end));
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}

/** Makes one attempt, and describes its outcome. */
async function tryToWrite(prefix: string, value: string, signal: AbortSignal): Promise<string> {
  try {
    await requestJson(`${prefix}v1/kv/colour`, { method: 'PUT', body: JSON.stringify({ value }), signal });
    return 'accepted';
  } catch (error) {
    return `not accepted: ${signal.aborted ? 'timed out without an acknowledgement' : String(error)}`;
  }
}

const leaderOf = (frame: Frame): string => summaryOf(frame).leader ?? '';
/** Cuts the leader off, with one other node. Returns its name. */
async function cutOffWithLeader(frame: Frame): Promise<string> {
  const leader = leaderOf(frame);
  const other = [...frame.nodes.keys()].find((name) => name !== leader) ?? '';
  await injectFault({ do: 'cut-off', nodes: [leader, other] });
  return leader;
}

/** An operation's index in the history, which is left out for beginners. */
const POSITION = / \(index [^)]*\)/g;
/** Two operations that cannot both be right. */
const violation = (): KeyViolation | undefined =>
  faultStatus.value?.verdict.invalid.find(({ operations }) => operations === 2);
const upToDate = (frame: Frame): boolean => {
  const ends = [...frame.nodes.values()].map(({ look, silentSince }) =>
    silentSince === null ? (look?.status.commit ?? 0) : 0,
  );
  return Math.max(...ends) - Math.min(...ends) < 50 && Math.min(...ends) > 0;
};

const STEPS: readonly Step[] = [
  {
    title: 'Find the leader',
    text: 'Five nodes keep the same data. One of them leads: all writes go through it. Which one is it?',
    isDone: (frame) => answer.value === leaderOf(frame),
    lesson:
      'The leader sends a heartbeat ten times a second. As long as the followers receive it, none of them starts an election.',
  },
  {
    title: 'Write something',
    text: 'Write that the colour is blue. The leader adds it to its log and sends it to the others.',
    action: 'Write colour = blue',
    act: () => write('first', 'blue'),
    isDone: () => written.value['first'] === 'accepted',
    lesson:
      'It was committed as soon as three of the five had it on their disks, not when the first had it. Any three nodes have one in common with those three, so it can never be forgotten.',
  },
  {
    title: 'Stop the leader',
    text: 'What will happen to the cluster? Make a guess, then stop the process of the leader.',
    action: 'Stop the leader',
    concernsLeader: true,
    act: (frame) => injectFault({ do: 'stop', node: leaderOf(frame) }),
    isDone: (frame) => leaderOf(frame) !== '' && leaderOf(frame) !== leaderBefore,
    lesson:
      'The others heard nothing for half a second. One asked for votes in a new term, and a majority agreed. “What happened” below tells it moment by moment.',
  },
  {
    title: 'Start it again',
    text: 'The old leader comes back. Will it lead again?',
    action: 'Start it',
    act: () => injectFault({ do: 'heal' }),
    isDone: (frame) => (faultStatus.value?.stopped.length ?? 1) === 0 && upToDate(frame),
    lesson: 'It saw a newer term than its own, so it follows. It got all that it had missed.',
  },
  {
    title: 'Cut the leader off, with one other',
    text: 'Now no node stops, but the network breaks: the leader and one more node on one side, three on the other. Then a write goes to the old leader at once.',
    action: 'Cut them off, and write green there',
    concernsLeader: true,
    act: async (frame) => {
      const leader = await cutOffWithLeader(frame);
      showWritten('minority', await tryToWrite(`node/${leader}/`, 'green', AbortSignal.timeout(GIVE_UP_MS)));
    },
    isDone: () => (written.value['minority'] ?? '').startsWith('not'),
    lesson:
      'Two of five are no majority. The old leader could append the write to its log, but not commit it.',
  },
  {
    title: 'Write to the other three',
    text: 'Three nodes can still talk to each other.',
    action: 'Write colour = red there',
    act: () => write('majority', 'red'),
    isDone: () => written.value['majority'] === 'accepted',
    lesson: 'Three of five are a majority. They have a leader of their own by now, in a newer term.',
  },
  {
    title: 'Heal the network',
    text: 'Two sides, two colours. Which one will it be?',
    action: 'Heal all',
    act: () => injectFault({ do: 'heal' }),
    isDone: (frame) => (faultStatus.value?.cut.length ?? 1) === 0 && upToDate(frame),
    lesson:
      'Red. The old leader saw the newer term and stepped down. The write that only the minority had was dropped; it had never been acknowledged.',
  },
  {
    title: 'Stop three of the five',
    text: 'One more than the cluster can tolerate. Is anything lost?',
    action: 'Stop three',
    act: async (frame) => {
      for (const node of [...frame.nodes.keys()].sort().slice(0, 3)) await injectFault({ do: 'stop', node });
    },
    isDone: (frame) => faultStatus.value?.stopped.length === 3 && leaderOf(frame) === '',
    lesson:
      'Two are left, and neither can win three votes. So there is no leader, and every write waits. All acknowledged writes are on the disks.',
  },
  {
    title: 'Start one of them',
    text: 'Three of five are a majority again.',
    action: 'Start one',
    act: () => injectFault({ do: 'start', node: faultStatus.value?.stopped[0] ?? '' }),
    isDone: (frame) => (faultStatus.value?.stopped.length ?? 3) < 3 && leaderOf(frame) !== '',
    lesson:
      'They elected a leader at once and went on where they were. The other two catch up whenever they come back: “Heal all” in Faults starts them.',
  },
  {
    title: 'Read from any copy',
    text: 'So far, each read made sure that it saw the newest value. Now the leader is cut off again with one other, and clients accept the possibly stale state of a single node. Will the verdict at the top stay good?',
    action: 'Cut them off, and read from any copy',
    concernsLeader: true,
    act: async (frame) => {
      await injectFault({ do: 'heal' });
      await cutOffWithLeader(frame);
      await injectFault({ do: 'read-copies', on: true });
    },
    isDone: () => violation() !== undefined,
    lesson:
      'The two answers in the red box cannot both be right. The minority did not know what the majority had accepted, and answered with old values. So a node that cannot reach a majority must not answer such reads either.',
    isSpoilt: true,
  },
  {
    title: 'Why did the minority refuse?',
    text: 'Say it in your own words.',
    isSpoilt: true,
    isDone: () => answer.value.length > 10,
    lesson:
      'If it had accepted, both sides could have promised different things, and one promise would have been broken. Only a majority may promise, because there can never be two of them.',
  },
];

function go(next: number): void {
  const { frame } = shown.value;
  step.value = next;
  answer.value = '';
  written.value = {};
  isLearned = false;
  if (frame !== null) leaderBefore = leaderOf(frame);
}

export function learnView(): VNode {
  const { frame } = shown.value;
  const current = STEPS[step.value];
  if (frame === null || current === undefined) return h('p', { class: 'hint' }, 'Waiting for the cluster…');
  if (leaderBefore === '') leaderBefore = leaderOf(frame);
  isLearned ||= current.isDone(frame);
  const outcome = Object.values(written.value).at(-1);
  const clashing = current.isSpoilt === true ? violation() : undefined;
  return h(
    'div',
    { class: 'stack' },
    h(
      'section',
      { class: 'card lesson', 'aria-live': 'polite' },
      h('p', { class: 'hint' }, `Step ${step.value + 1} of ${STEPS.length}`),
      h('h2', null, current.title),
      h('p', null, current.text),
      current.act === undefined
        ? question(frame)
        : h(
            'button',
            {
              disabled: current.concernsLeader === true && leaderOf(frame) === '',
              onClick: () => void current.act?.(frame),
            },
            current.action ?? 'Go',
          ),
      h('p', { role: 'status', class: 'hint' }, visible(statusMessage.value)),
      outcome === undefined || outcome === ''
        ? null
        : h('p', { class: 'hint' }, `The last write: ${visible(outcome)}.`),
      clashing === undefined
        ? null
        : h('p', { class: 'notice alarm' }, visible(clashing.why.replaceAll(POSITION, ''))),
      isLearned ? h('p', { class: 'learned' }, current.lesson) : null,
      h(
        'div',
        { class: 'bar' },
        h('button', { disabled: step.value === 0, onClick: () => go(step.value - 1) }, 'Back'),
        h(
          'button',
          { disabled: !isLearned || step.value === STEPS.length - 1, onClick: () => go(step.value + 1) },
          'Next',
        ),
        h(
          'button',
          {
            class: 'link',
            onClick: () =>
              void injectFault({ do: current.isSpoilt === true ? 'begin-anew' : 'heal' }).then(() =>
                go(step.value),
              ),
          },
          current.isSpoilt === true ? 'Heal all and reset the verdict' : 'Heal all and begin this step again',
        ),
      ),
    ),
    nowView(),
  );
}

/** The first step asks for a node, the last one for words. */
function question(frame: Frame): VNode {
  if (step.value === 0)
    return h(
      'div',
      { class: 'bar', role: 'group', 'aria-label': 'The leader is' },
      ...[...frame.nodes.keys()]
        .sort()
        .map((name) =>
          h(
            'button',
            { class: 'chip', 'aria-pressed': answer.value === name, onClick: () => (answer.value = name) },
            name,
          ),
        ),
    );
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    answer.value = fieldsOf(event)('words');
  };
  return h(
    'form',
    { onSubmit },
    h('textarea', { name: 'words', rows: 3, 'aria-label': 'Because…', required: true, minLength: 11 }),
    h('button', null, 'Compare with ours'),
  );
}
