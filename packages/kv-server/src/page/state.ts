import { computed, signal } from '@preact/signals';

import type { LiveLine } from '../api/live/live-feed.ts';
import { linesOf } from './api.ts';
import { Recording, type Frame } from './recording.ts';

/** The moment that is shown, or null for the present. */
export const moment = signal<number | null>(null);
/** Incremented to trigger a render, as the recording itself is not a signal. */
const updates = signal(0);
/** When the feed was lost, by the browser's clock. */
export const lostSince = signal<number | null>(null);
/** Whether the page shows a recording from a file instead of a live cluster. */
export const isFile = signal(false);

let recording = new Recording();

export const shown = computed<{
  readonly recording: Recording;
  readonly frame: Frame | null;
  readonly at: number;
}>(() => {
  void updates.value;
  const at = moment.value ?? recording.to;
  return { recording, frame: moment.value === null ? recording.frameAt(at) : recording.stillAt(at), at };
});

/** The replay speed; 0 is paused. */
export const speed = signal(0);
let drawnAt = 0;
const MAX_FRAME_MS = 50;

/** Replays the recording from a point in time; a speed of 1 is real time. */
export function play(from: number, wanted: number): void {
  const isPlaying = speed.value > 0;
  moment.value = from;
  speed.value = wanted;
  drawnAt = performance.now();
  if (!isPlaying && wanted > 0) window.requestAnimationFrame(resume);
}

function resume(now: number): void {
  if (moment.value === null) speed.value = 0;
  if (speed.value === 0 || moment.value === null) return;
  // A slow browser delays the replay instead of skipping part of it.
  const passedMs = Math.min(MAX_FRAME_MS, Math.max(0, now - drawnAt));
  const next = moment.value + passedMs * speed.value;
  drawnAt = now;
  if (next < recording.to) {
    moment.value = next;
    window.requestAnimationFrame(resume);
    return;
  }
  speed.value = 0;
  moment.value = isFile.value ? recording.to : null;
}

/** The step of the arrow keys. */
export const STEP_MS = 5_000;

const RETRY_MS = 1_000;
let feed = new AbortController();

let isRenderDue = false;

/**
 * Renders once for all ticks that arrive before the next animation frame. Ticks queue up while the browser is busy.
 * Rendering each of them would keep a slow browser behind the feed, and leave it little time to handle a resize or a
 * click.
 */
function renderAtNextFrame(): void {
  if (isRenderDue) return;
  isRenderDue = true;
  window.requestAnimationFrame(() => {
    isRenderDue = false;
    updates.value++;
  });
}

/** Follows the cluster's live feed until a file is opened. */
export async function follow(): Promise<void> {
  const { signal: end } = feed;
  for (;;) {
    try {
      for await (const line of linesOf('v1/live', end)) {
        recording.add(line as LiveLine);
        lostSince.value = null;
        // Render after a tick, not after each line.
        if ((line as LiveLine).kind === 'tick' && !document.hidden) renderAtNextFrame();
      }
    } catch {
      // The loop reconnects.
    }
    if (end.aborted) return;
    lostSince.value ??= Date.now();
    await new Promise((resolve) => window.setTimeout(resolve, RETRY_MS));
    // Render again to update the age in the warning.
    updates.value++;
  }
}

export function save(): void {
  const file = new Blob([...recording.lines()].map((line) => `${JSON.stringify(line)}\n`));
  const link = document.createElement('a');
  link.href = URL.createObjectURL(file);
  link.download = `seaworthy-${new Date(recording.to).toISOString().replaceAll(':', '')}.jsonl`;
  link.click();
  URL.revokeObjectURL(link.href);
}

/** Opens a saved recording. Rejects if the file is not a recording. */
export async function open(file: Blob): Promise<void> {
  const next = new Recording();
  for (const line of (await file.text()).split('\n')) if (line !== '') next.add(JSON.parse(line) as LiveLine);
  if (next.frames.length === 0) throw new Error('the file contains no recording');
  feed.abort();
  recording = next;
  isFile.value = true;
  lostSince.value = null;
  moment.value = next.from;
  updates.value++;
}

/** Closes the file, and shows the live cluster again. */
export function close(): void {
  feed = new AbortController();
  recording = new Recording();
  isFile.value = false;
  moment.value = null;
  void follow();
}

/** Jumps to the next or previous event. */
export function walk(direction: 1 | -1): void {
  const {
    at,
    recording: { formatted, from, to },
  } = shown.value;
  const others = formatted.filter(
    (each) => each.at >= from && each.at <= to && (direction > 0 ? each.at > at : each.at < at),
  );
  const next = direction > 0 ? others[0] : others.at(-1);
  if (next !== undefined) moment.value = next.at;
}

/** Seeks by `milliseconds`. Seeking past the end returns to the live view. */
export function shift(milliseconds: number): void {
  const {
    at,
    recording: { from, to },
  } = shown.value;
  const next = Math.max(from, at + milliseconds);
  moment.value = next >= to && !isFile.value ? null : Math.min(next, to);
}
