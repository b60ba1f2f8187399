/** Sizes the canvas for the screen's pixel ratio, and returns its context, cleared and scaled to CSS pixels. */
export function prepare(canvas: HTMLCanvasElement, width: number, height: number): CanvasRenderingContext2D {
  const ratio = window.devicePixelRatio || 1;
  const [w, hgt] = [Math.round(width * ratio), Math.round(height * ratio)];
  if (canvas.width !== w || canvas.height !== hgt) {
    canvas.width = w;
    canvas.height = hgt;
    canvas.style.width = `${width}px`;
    canvas.style.height = `${height}px`;
  }
  const ctx = canvas.getContext('2d');
  if (ctx === null) throw new Error('this browser does not support the 2d canvas');
  ctx.setTransform(ratio, 0, 0, ratio, 0, 0);
  ctx.clearRect(0, 0, width, height);
  return ctx;
}

/** Draws text, shortened with an ellipsis to fit. Draws nothing if not even a few letters fit. */
export function fitText(
  ctx: CanvasRenderingContext2D,
  text: string,
  x: number,
  y: number,
  room: number,
): void {
  if (room < 12) return;
  // Cut very long text before measuring it.
  const shown = text.length > room ? text.slice(0, Math.ceil(room)) : text;
  const full = ctx.measureText(shown).width;
  if (full <= room) {
    ctx.fillText(shown, x, y);
    return;
  }
  const letters = Math.floor((shown.length * (room - 6)) / full);
  if (letters >= 2) ctx.fillText(`${shown.slice(0, letters).trimEnd()}…`, x, y);
}

/**
 * Returns round numbers between `from` and `to`, and the distance between them. `most` is the approximate maximum
 * number of ticks.
 */
export function ticks(
  from: number,
  to: number,
  most: number,
): { readonly step: number; readonly at: number[] } {
  const rough = (to - from) / Math.max(1, most);
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = ([1, 2, 5, 10].find((factor) => factor * power >= rough) ?? 10) * power;
  const at: number[] = [];
  for (let i = Math.ceil(from / step); i * step <= to; i++) at.push(i * step);
  return { step, at };
}
