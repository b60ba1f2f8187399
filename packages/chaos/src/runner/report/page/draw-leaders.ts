import { toSpan } from '@seaworthy/porcupine/page';
import type { Frame } from './frame.ts';
import { packFaults, type Lanes } from './lanes.ts';
import type { Absence } from './presence.ts';
import { faultColour } from './fault-class.ts';

/**
 * Draws one lane per node. The lane shows the node's terms as leader, and along its bottom edge the faults that hit the
 * node. Periods in which the node was not a member are grey.
 */
export function drawLeaders(frame: Frame, { nodes }: Lanes): void {
  nodes.names.forEach((name, row) => {
    const top = nodes.top + row * nodes.laneHeight;
    drawAbsences(frame, frame.model.nodes[row]?.absences ?? [], top, nodes.laneHeight);
    drawNode(frame, name, top, nodes.laneHeight);
  });
}

function drawAbsences(frame: Frame, absences: readonly Absence[], top: number, height: number): void {
  frame.ctx.fillStyle = frame.theme.dim;
  for (const { from, to } of absences) {
    const span = toSpan(frame, from, to);
    if (span !== undefined) frame.ctx.fillRect(span.x, top + 1, span.width, height - 3);
  }
}

function drawNode(frame: Frame, name: string, top: number, height: number): void {
  const { ctx, theme, model } = frame;
  ctx.fillStyle = theme.lineSoft;
  ctx.fillRect(frame.left, top + height - 1, frame.right - frame.left, 1);
  ctx.font = `11px ${theme.font}`;
  ctx.textAlign = 'center';
  ctx.textBaseline = 'middle';
  for (const leaderTerm of model.data.results.reigns) {
    if (leaderTerm.node !== name) continue;
    const span = toSpan(frame, leaderTerm.from, leaderTerm.to);
    if (span === undefined) continue;
    ctx.fillStyle = theme.terms[leaderTerm.term % theme.terms.length]!;
    ctx.fillRect(span.x, top + 1, span.width, height - 3);
    const { term, isGuess = false } = leaderTerm;
    if (isGuess) drawDashedOutline(frame, span.x, span.width, top + 1, height - 3);
    const labels = isGuess
      ? ['probably the leader', '?']
      : model.hasTerms
        ? [`term ${term}`, String(term)]
        : [];
    drawLabel(frame, labels, span.x, span.width, top + height / 2);
  }
  // Faults that overlap are stacked, so that none hides another.
  const own = model.faults.filter((fault) => fault.nodes.includes(name));
  for (const [level, fault] of packFaults(own, model.duration).flatMap((lane, at) =>
    lane.map((one) => [at, one] as const),
  )) {
    const span = toSpan(frame, fault.from, fault.to ?? model.duration);
    if (span === undefined) continue;
    ctx.fillStyle = faultColour(theme, fault);
    ctx.fillRect(span.x, top + height - 4 - 4 * (level % 4), span.width, 3);
  }
}

function drawDashedOutline(
  { ctx, theme }: Frame,
  x: number,
  width: number,
  top: number,
  height: number,
): void {
  ctx.save();
  ctx.strokeStyle = theme.ink;
  ctx.lineWidth = 1;
  ctx.setLineDash([3, 3]);
  ctx.strokeRect(x + 0.5, top + 0.5, width - 1, height - 1);
  ctx.restore();
}

/** Draws the first of the labels that fits. */
function drawLabel(frame: Frame, labels: readonly string[], x: number, width: number, middle: number): void {
  const { ctx, theme } = frame;
  const text = labels.find((label) => ctx.measureText(label).width + 6 <= width);
  if (text === undefined) return;
  ctx.fillStyle = theme.ink;
  ctx.fillText(text, x + width / 2, middle - 0.5);
}
