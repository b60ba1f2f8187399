/** A line of a diff. */
export interface Line {
  readonly text: string;
  readonly kind: 'same' | 'added' | 'removed';
}

/** Lines beyond this are not compared. */
const MAX_LINES = 1_000;

/** A line diff by longest common subsequence. */
export function compareLines(before: string, after: string): readonly Line[] {
  const [a, b] = [before, after].map((text) => text.split('\n').slice(0, MAX_LINES)) as [string[], string[]];
  /** `shared[x][y]` is the length of the longest common subsequence of `a` from x and `b` from y. */
  const shared = Array.from({ length: a.length + 1 }, () => new Uint16Array(b.length + 1));
  const at = (x: number, y: number): number => shared[x]?.[y] ?? 0;
  for (let x = a.length - 1; x >= 0; x--)
    for (let y = b.length - 1; y >= 0; y--)
      (shared[x] as Uint16Array)[y] =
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
