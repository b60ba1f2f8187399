import { batch, computed, signal } from '@preact/signals';

import type { LiveLine } from '../api/live/live-feed.ts';
import { linesOf } from './api.ts';
import { GAP_MS, Recording, type Frame, type RecordedLine } from './recording.ts';

/** The moment that is shown, or null for the present. */
export const moment = signal<number | null>(null);
/** Incremented to trigger a render, as the recording itself is not a signal. */
const updates = signal(0);

/** The recording of the live cluster. It continues while a file is shown. */
const live = new Recording();
const file = signal<Recording | null>(null);
/** Whether the page shows a recording from a file instead of a live cluster. */
export const isFile = computed<boolean>(() => file.value !== null);

/** For how long the feed has brought no news. Null unless that is too long to trust the last news. */
export const lostForMs = signal<number | null>(null);

export const shown = computed<{
  readonly recording: Recording;
  /** The cluster at the moment that is shown; null if the page did not see that moment. */
  readonly frame: Frame | null;
  readonly at: number;
  /** The end of the time line. While the feed is lost, it is later than the end of the recording. */
  readonly present: number;
}>(() => {
  void updates.value;
  const recording = file.value ?? live;
  const present = recording.to + (isFile.value ? 0 : (lostForMs.value ?? 0));
  const at = moment.value ?? present;
  const isLost = !isFile.value && lostForMs.value !== null;
  const frame = moment.value !== null ? recording.stillAt(at) : isLost ? null : recording.latest;
  return { recording, frame, at, present };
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
  const { recording } = shown.value;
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
const WATCH_MS = 500;
/** A connection that is silent for this long is replaced, because it may have broken without either side noticing. */
const RECONNECT_MS = 15_000;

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

/** Follows the cluster's live feed. A hung server keeps its connections open, so only its silence gives it away. */
export async function follow(): Promise<void> {
  let connection = new AbortController();
  let [newsAt, heardAt] = [Date.now(), Date.now()];
  window.setInterval(() => {
    const now = Date.now();
    if (now - newsAt > GAP_MS) lostForMs.value = now - newsAt;
    if (now - heardAt > RECONNECT_MS) connection.abort();
  }, WATCH_MS);
  for (;;) {
    try {
      for await (const line of linesOf('v1/live', connection.signal)) {
        const before = live.latest;
        live.add(line as LiveLine);
        heardAt = Date.now();
        // Render after a new frame, not after each line.
        if (live.latest === before) continue;
        newsAt = heardAt;
        lostForMs.value = null;
        if (!document.hidden) renderAtNextFrame();
      }
    } catch {
      // The loop reconnects.
    }
    live.interrupt();
    await new Promise((resolve) => window.setTimeout(resolve, RETRY_MS));
    connection = new AbortController();
    heardAt = Date.now();
  }
}

export function save(): void {
  const { recording } = shown.value;
  const saved = new Blob([...recording.lines()].map((line) => `${JSON.stringify(line)}\n`));
  const link = document.createElement('a');
  link.href = URL.createObjectURL(saved);
  link.download = `seaworthy-${new Date(recording.to).toISOString().replaceAll(':', '')}.jsonl`;
  link.click();
  URL.revokeObjectURL(link.href);
}

/**
 * Opens a saved recording, and resolves with whether it was whole. Its last line is cut off if its writer was killed.
 * Rejects if the file is not a recording.
 */
export async function open(saved: Blob): Promise<boolean> {
  const texts = (await saved.text()).split('\n');
  const lines: RecordedLine[] = [];
  let isWhole = true;
  for (const [position, text] of texts.entries()) {
    try {
      if (text.trim() !== '') lines.push(JSON.parse(text) as RecordedLine);
    } catch (error) {
      if (lines.length === 0 || texts.slice(position + 1).some((rest) => rest.trim() !== '')) throw error;
      isWhole = false;
    }
  }
  const recording = Recording.of(lines);
  if (recording.latest === null) throw new Error('the file contains no recording');
  batch(() => {
    file.value = recording;
    moment.value = recording.from;
  });
  return isWhole;
}

/** Closes the file, and shows the live cluster again. */
export function close(): void {
  batch(() => {
    file.value = null;
    moment.value = null;
  });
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
