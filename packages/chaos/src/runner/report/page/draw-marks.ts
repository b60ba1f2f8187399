import { INVARIANTS } from '../../verdict/all-checks.ts';
import { fade, toX } from '@seaworthy/porcupine/page';
import type { Frame } from './frame.ts';
import type { Lanes } from './lanes.ts';
import { anomaliesOf, coreOf, operationsByIndex, type Model } from './model.ts';

/** An anomaly or a violated invariant on the time axis. */
export interface ViolationMark {
  readonly label: string;
  readonly sentence: string;
  readonly from: number;
  readonly to: number;
  /**
   * The time at which the violation becomes visible. This is the start of the operation that the checker names as
   * decisive, or else of the violation's last operation. It is possible that nothing happened between `from` and `to`.
   */
  readonly at: number;
  readonly operations: readonly number[];
}

/** Anomalies first, then crashes and stalls. A broken invariant has no operations, but may have a time. */
export function violationMarksOf(model: Model): readonly ViolationMark[] {
  const anomalies = anomaliesOf(model).map((anomaly): ViolationMark | undefined => {
    const operations = coreOf(model, anomaly);
    const { check, sentence, period } = anomaly;
    if (check.name === INVARIANTS && period !== undefined)
      return { label: 'invariant', sentence, ...period, at: period.to, operations };
    if (check.name === 'assertions' && period !== undefined)
      return { label: 'assertion', sentence, ...period, at: period.to, operations };
    if (operations.length === 0) return undefined;
    return {
      label: anomaly.name ?? (anomaly.check.model === undefined ? anomaly.check.name : 'anomaly'),
      sentence: anomaly.sentence,
      from: model.start[operations[0]!]!,
      to: operations.reduce((last, number) => Math.max(last, model.end[number]!), 0),
      at: model.start[
        operationsByIndex(model, anomaly.at === undefined ? [] : [anomaly.at])[0] ?? operations.at(-1)!
      ]!,
      operations,
    };
  });
  const crashes = (model.data.results.crashes ?? []).map(({ description, time }): ViolationMark => ({
    label: 'crash',
    sentence: description,
    from: time,
    to: time,
    at: time,
    operations: [],
  }));
  const stalls = model.data.notes
    .filter(({ kind }) => kind === 'stall')
    .map(({ description, time, at = time }): ViolationMark => ({
      label: 'stall',
      sentence: description,
      from: at,
      to: time,
      at,
      operations: [],
    }));
  return [...anomalies, ...crashes, ...stalls].filter((alarm) => alarm !== undefined);
}

/** A faint band through all lanes for each violation. */
export function drawViolationBands(frame: Frame, lanes: Lanes, marks: readonly ViolationMark[]): void {
  const { ctx, theme } = frame;
  ctx.fillStyle = fade(theme.alarm, 0.07);
  // Fill all bands as one path, so that overlapping bands do not get darker and hide the operations.
  ctx.beginPath();
  for (const mark of marks) {
    const { x, right } = extent(frame, mark);
    if (right > x) ctx.rect(x, lanes.axis.height, right - x, lanes.height);
  }
  ctx.fill();
}

/** A flag on the axis for each violation; of overlapping flags only the first is drawn. */
export function drawViolationFlags(frame: Frame, lanes: Lanes, marks: readonly ViolationMark[]): void {
  const { ctx, theme } = frame;
  ctx.font = `600 10.5px ${theme.font}`;
  ctx.textBaseline = 'middle';
  ctx.textAlign = 'left';
  let free = -Infinity;
  for (const mark of marks.toSorted((a, b) => a.from - b.from)) {
    const { x, right } = extent(frame, mark);
    ctx.fillStyle = theme.alarm;
    ctx.fillRect(x, lanes.axis.height - 7, right - x, 4);
    const width = ctx.measureText(mark.label).width + 10;
    if (x < free || x + width > frame.right) continue;
    ctx.fillRect(x, 2, width, 15);
    ctx.fillRect(x, 2, 1.5, lanes.axis.height - 5);
    ctx.fillStyle = theme.surface;
    ctx.fillText(mark.label, x + 5, 10);
    free = x + width + 4;
  }
}

function extent(frame: Frame, { from, to }: ViolationMark): { x: number; right: number } {
  const x = Math.max(toX(frame, from), frame.left);
  return { x, right: Math.min(Math.max(toX(frame, to), x + 2), frame.right) };
}

/** Draws the run's notes, such as a new leader or the start of a phase, as small marks on the axis. */
export function drawNotes(frame: Frame, lanes: Lanes): void {
  const { ctx, theme, model } = frame;
  const foot = lanes.axis.height - 2;
  for (const note of model.data.notes) {
    if (note.time < frame.from || note.time > frame.to) continue;
    const x = toX(frame, note.time);
    ctx.fillStyle = note.kind === 'phase' ? theme.accent : theme.ink3;
    ctx.beginPath();
    ctx.moveTo(x - 3.5, foot - 6);
    ctx.lineTo(x + 3.5, foot - 6);
    ctx.lineTo(x, foot);
    ctx.fill();
  }
}
