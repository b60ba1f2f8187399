import { signal } from '@preact/signals';
import { visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { isOfElection } from '../../health/message-ring.ts';
import { h } from '../element.ts';
import type { Sent } from '../message-log.ts';
import type { Frame } from '../recording.ts';
import { moment, shown, speed } from '../state.ts';
import { card } from '../ui/index.ts';
import { unseen } from '../unseen.ts';
import { sentenceOf } from './message-labels.ts';
import { picture } from './picture.ts';

const MAX_DRAWN = 16;
const MAX_LISTED = 8;
/**
 * How long a message stays visible. `SEEN_MS` applies during a replay and is measured in screen time. `STILL_MS`
 * applies while the replay is paused and is measured in recorded time. `LIVE_MS` applies in the live view.
 */
const SEEN_MS = 500;
const STILL_MS = 2;
const LIVE_MS = 1_000;

/** The space that the style sheet gives the picture; null until it is measured. */
const space = signal<{ readonly width: number; readonly height: number } | null>(null);

function measure(element: Element | null): (() => void) | undefined {
  if (element === null) return undefined;
  let request = 0;
  const observer = new ResizeObserver(() => {
    // Wait for the next frame. Rendering inside this callback could add a scroll bar, and browsers report such a resize
    // as an error.
    request = requestAnimationFrame(() => {
      if (element.isConnected) space.value = { width: element.clientWidth, height: element.clientHeight };
    });
  });
  observer.observe(element);
  return () => {
    cancelAnimationFrame(request);
    observer.disconnect();
  };
}

/**
 * The picture of the cluster at the moment shown. Its height is `--picture-height`, or more if the nodes need more
 * space.
 */
export function clusterCard(hint?: string): VNode {
  const { recording, at } = shown.value;
  const frame = shown.value.frame ?? blank(recording.frameAt(at));
  const options = { title: 'Cluster', class: 'cluster-card', hint };
  if (frame === null) return card(options, unseen());
  const faults = recording.faultsAt(at);
  // Leave out messages that were sent while different faults were active. They would otherwise be shown as stopped by
  // cuts that did not exist when they were sent.
  const messages = justSent().filter((message) => recording.faultsAt(message.at) === faults);
  return card(
    options,
    h(
      'div',
      { class: 'cluster-picture' },
      h('div', { class: 'cluster-space', ref: measure }),
      space.value === null ? null : picture({ frame, faults, messages, ...space.value }),
    ),
    legend([
      ['link', 'leader’s link'],
      ['idle', 'no response'],
      ['election', 'election message'],
      ['timer', 'election timer'],
      ...(faults === null ? [] : [['cut', 'cut'] as const]),
    ]),
    moment.value === null ? null : messageList(messages),
  );
}

/** The nodes without their states, for a moment that was not seen. The messages of an election may still be known. */
function blank(nearest: Frame | null): Frame | null {
  if (nearest === null) return null;
  const sample = { at: nearest.at, look: null, silentSince: null, why: '' };
  return { at: nearest.at, nodes: new Map([...nearest.nodes.keys()].map((node) => [node, sample])) };
}

/** A legend. The sample of each entry is drawn by the CSS class `sample-KIND`. */
export function legend(entries: readonly (readonly [kind: string, meaning: string])[]): VNode {
  return h(
    'ul',
    { class: 'cluster-legend', 'aria-hidden': 'true' },
    ...entries.map(([kind, meaning]) => h('li', { class: `sample-${kind}` }, meaning)),
  );
}

/** The messages to draw: all in slow motion or when paused, otherwise only election messages. */
function justSent(): readonly Sent[] {
  const { recording, at } = shown.value;
  const isPast = moment.value !== null;
  const lastsMs = !isPast ? LIVE_MS : speed.value === 0 ? STILL_MS : SEEN_MS * speed.value;
  const sent = recording.messages.between(at - lastsMs, at);
  const isSlow = isPast && speed.value < 0.5;
  return (isSlow ? sent : sent.filter(isOfElection)).slice(-MAX_DRAWN);
}

function messageList(messages: readonly Sent[]): VNode {
  const none =
    shown.value.frame === null ? 'No messages are known for this moment.' : 'No messages at this moment.';
  return h(
    'ul',
    { class: 'sent', 'aria-label': 'Messages at this moment' },
    messages.length === 0 ? h('li', null, none) : null,
    ...messages
      .slice(-MAX_LISTED)
      .map((message) => h('li', { key: `${message.from} ${message.number}` }, visible(sentenceOf(message)))),
  );
}
