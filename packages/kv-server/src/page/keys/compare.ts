/** A line of a diff. */
export interface Line {
  readonly text: string;
  readonly kind: 'same' | 'added' | 'removed';
}

/**
 * The limit for the product of the line counts of the two changed parts. Beyond it, the old part is shown as removed
 * and the new part as added, without aligning their lines.
 */
const MAX_PAIRS = 1_000_000;
const CONTEXT_LINES = 3;

function marked(texts: readonly string[], kind: Line['kind']): readonly Line[] {
  return texts.map((text) => ({ text, kind }));
}

/** A line diff from which both texts can be reconstructed. */
export function compareLines(before: string, after: string): readonly Line[] {
  const [a, b] = [before.split('\n'), after.split('\n')];
  const shorter = Math.min(a.length, b.length);
  let [head, tail] = [0, 0];
  while (head < shorter && a[head] === b[head]) head++;
  while (head + tail < shorter && a.at(-1 - tail) === b.at(-1 - tail)) tail++;
  return [
    ...marked(a.slice(0, head), 'same'),
    ...align(a.slice(head, a.length - tail), b.slice(head, b.length - tail)),
    ...marked(a.slice(a.length - tail), 'same'),
  ];
}

/** A diff by longest common subsequence. */
function align(a: readonly string[], b: readonly string[]): readonly Line[] {
  if ((a.length + 1) * (b.length + 1) > MAX_PAIRS) return [...marked(a, 'removed'), ...marked(b, 'added')];
  /** `at(x, y)` is the length of the longest common subsequence of `a` from x and `b` from y. */
  const shared = new Uint16Array((a.length + 1) * (b.length + 1));
  const at = (x: number, y: number): number => shared[x * (b.length + 1) + y] ?? 0;
  for (let x = a.length - 1; x >= 0; x--)
    for (let y = b.length - 1; y >= 0; y--)
      shared[x * (b.length + 1) + y] =
        a[x] === b[y] ? at(x + 1, y + 1) + 1 : Math.max(at(x + 1, y), at(x, y + 1));
  const lines: Line[] = [];
  let [x, y] = [0, 0];
  while (x < a.length || y < b.length) {
    if (x < a.length && y < b.length && a[x] === b[y]) {
      lines.push({ text: a[x++] ?? '', kind: 'same' });
      y++;
    } else if (x < a.length && (y === b.length || at(x + 1, y) >= at(x, y + 1)))
      lines.push({ text: a[x++] ?? '', kind: 'removed' });
    else lines.push({ text: b[y++] ?? '', kind: 'added' });
  }
  return lines;
}

/** Folds a diff: each run of unchanged lines that are far from any change is replaced by the number of those lines. */
export function folded(lines: readonly Line[]): readonly (Line | number)[] {
  const result: (Line | number)[] = [];
  for (const [at, line] of lines.entries()) {
    const near = lines.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1);
    const last = result.at(-1);
    if (near.some(({ kind }) => kind !== 'same')) result.push(line);
    else if (typeof last === 'number') result[result.length - 1] = last + 1;
    else result.push(1);
  }
  return result;
}
