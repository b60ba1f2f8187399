import { computed, signal } from '@preact/signals';

import type { LiveLine } from '../api/live/live-feed.ts';
import { linesOf } from './api.ts';
import { Recording, type Frame } from './recording.ts';

/** The name of what is looked at. */
export const view = signal('Now');
/** The moment that is shown; null: now. */
export const moment = signal<number | null>(null);
/** Counts what came, so that what is shown of it is drawn again. */
const updates = signal(0);
/** Since when the server does not answer, by the clock of this computer. */
export const lostSince = signal<number | null>(null);
/** Whether a file is shown, and not a cluster. */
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

/** How fast the past goes by; 0: it stands still. */
export const speed = signal(0);
let drawnAt = 0;
const MAX_FRAME_MS = 50;

/** Lets the past go by from a moment on; 1 is as fast as it was. */
export function play(from: number, wanted: number): void {
  const isPending = speed.value > 0;
  moment.value = from;
  speed.value = wanted;
  drawnAt = performance.now();
  if (!isPending && wanted > 0) window.requestAnimationFrame(resume);
}

function resume(now: number): void {
  if (moment.value === null) speed.value = 0;
  if (speed.value === 0 || moment.value === null) return;
  // A browser that is late shows everything all the same, only later.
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

/** What the arrow keys move. */
export const STEP_MS = 5_000;

const RETRY_MS = 1_000;
let feed = new AbortController();

/** Follows the cluster until a file is opened. */
export async function follow(): Promise<void> {
  const { signal: end } = feed;
  for (;;) {
    try {
      for await (const line of linesOf('v1/live', end)) {
        recording.add(line as LiveLine);
        lostSince.value = null;
        // All that came in a moment is drawn at once.
        if ((line as LiveLine).kind === 'tick' && !document.hidden) updates.value++;
      }
    } catch {
      // It is tried again below.
    }
    if (end.aborted) return;
    lostSince.value ??= Date.now();
    await new Promise((resolve) => window.setTimeout(resolve, RETRY_MS));
    // The picture grows older, and the page says how old it is.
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

/** Shows a file that was saved. Rejects if it is none. */
export async function open(file: Blob): Promise<void> {
  const next = new Recording();
  for (const line of (await file.text()).split('\n')) if (line !== '') next.add(JSON.parse(line) as LiveLine);
  if (next.frames.length === 0) throw new Error('there is nothing in this file that could be shown');
  feed.abort();
  recording = next;
  isFile.value = true;
  lostSince.value = null;
  moment.value = next.from;
  updates.value++;
}

/** Shows the cluster again. */
export function close(): void {
  feed = new AbortController();
  recording = new Recording();
  isFile.value = false;
  moment.value = null;
  void follow();
}

/** Goes to the next thing that happened, or the one before. */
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

/** Moves what is shown, in milliseconds; beyond the end it is now. */
export function shift(milliseconds: number): void {
  const {
    at,
    recording: { from, to },
  } = shown.value;
  const next = Math.max(from, at + milliseconds);
  moment.value = next >= to && !isFile.value ? null : Math.min(next, to);
}
