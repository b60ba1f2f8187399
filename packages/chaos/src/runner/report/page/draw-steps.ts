import { toX, type Span } from '@seaworthy/porcupine/page';
import { faultColour } from './fault-class.ts';
import type { Frame } from './frame.ts';
import { STEP_HEIGHT, STEP_ROWS, type Lanes } from './lanes.ts';

/** Draws each step of a sequence as a tick at its time. The label goes into the first row that has space for it. */
export function drawSteps(frame: Frame, { steps: band }: Lanes): void {
  if (band === undefined) return;
  const { ctx, theme, model } = frame;
  ctx.font = `11px ${theme.font}`;
  ctx.textAlign = 'left';
  ctx.textBaseline = 'middle';
  const rows = Array.from({ length: STEP_ROWS }, (): Span[] => []);
  // If not all labels fit, the steps at or after the start of the violation get priority.
  const since = model.data.story?.from ?? 0;
  const inView = model.steps
    .filter(({ time }) => time >= frame.from && time <= frame.to)
    .sort((a, b) => Number(a.time < since) - Number(b.time < since));
  for (const { time, description, fault } of inView) {
    const x = toX(frame, time);
    const label = { from: x, to: x + ctx.measureText(description).width + 10 };
    const row = rows.findIndex((labels) =>
      labels.every(({ from, to }) => to <= label.from || from >= label.to),
    );
    ctx.fillStyle = faultColour(theme, fault);
    ctx.fillRect(x - 0.75, band.top - 8, 1.5, 8);
    if (row < 0) continue;
    rows[row]!.push(label);
    const top = band.top + row * STEP_HEIGHT;
    ctx.fillRect(x - 0.75, top + 1, 1.5, STEP_HEIGHT - 2);
    ctx.fillStyle = theme.ink;
    ctx.fillText(description, x + 4, top + STEP_HEIGHT / 2 + 0.5);
  }
}
