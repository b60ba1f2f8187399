import { View } from '@seaworthy/porcupine/page';
import type { Span } from '@seaworthy/porcupine/page';

/**
 * The shortest span to which the view can be zoomed, in nanoseconds. It is finer than the resolution of a recorder's
 * clock.
 */
const closest = 20_000;

/** The margin on both sides when the whole run is shown, as a share of its duration. */
const margin = 0.004;

/** The visible span of time, which every time axis of the page follows. */
export function viewOfRun(duration: number): View {
  const view = new View();
  const whole = { from: -duration * margin, to: duration * (1 + margin) };
  view.reset(whole, closest, whole);
  return view;
}

/** A span around moments, with a margin on both sides. */
export function around(from: number, to: number, share = 0.35): Span {
  const padding = Math.max((to - from) * share, 200_000);
  return { from: from - padding, to: to + padding };
}

/** The span of a violation, with enough margin to show its context. */
export function spanOfViolation({ from, to }: Span): Span {
  const padding = Math.max((to - from) * 0.6, 150e6);
  return { from: from - padding, to: to + padding };
}
