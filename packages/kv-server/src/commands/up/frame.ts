import { formatTable, leaderAmong, type Row } from './table.ts';

/** The contents of the screen. */
export interface View {
  readonly rows: readonly Row[];
  /** The selected node, to which key presses apply. */
  readonly chosen: string;
  /** The title and the lines of the pane below the table. If the lines do not fit, the last lines are shown. */
  readonly title: string;
  readonly lines: readonly string[];
  /** The result of the last key press. */
  readonly note: string;
  /** The key hints, each a key with a word or two of explanation. */
  readonly hints: readonly string[];
}

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

export interface Line {
  readonly text: string;
  readonly style: 'plain' | 'bold' | 'dim' | 'chosen';
}

/** In a window with fewer rows, the note and hints get less space. */
const SHORT = 16;
/** The minimum width of the layout. In a narrower window, lines are cut off. */
const NARROWEST = 16;
const MARK = '> ';
const INDENT = '  ';
const GAP = '  ';

/** Lays out a view so that it never exceeds the window's rows or columns. */
export function layOut(view: View, size: Size): readonly Line[] {
  const height = size.rows;
  const columns = Math.max(size.columns, NARROWEST);
  const hints = join(view.hints, columns).slice(0, height < SHORT ? 2 : 4);
  const note = wrap(view.note, columns).slice(0, height < SHORT ? 2 : 5);
  const available = height - hints.length - note.length;
  const table = layOutTable(view, columns, Math.max(2, height < SHORT ? available - 2 : available - 6));
  const below = available - table.length;
  const title = below > 3 ? [styled('dim', `-- ${view.title} `.padEnd(columns, '-'))] : [];
  const lines = view.lines.slice(-height).flatMap((line) => wrap(line, columns));
  const left = Math.max(0, below - title.length);
  const shown = left === 0 ? [] : lines.slice(-left);
  const empty = Array.from({ length: left - shown.length }, () => '');
  return [
    ...table,
    ...title,
    ...[...shown, ...empty].map((text) => styled('plain', text)),
    ...note.map((text) => styled('bold', text)),
    ...hints.map((text) => styled('dim', text)),
  ]
    .slice(0, height)
    .map(({ text, style }) => ({ text: text.slice(0, size.columns), style }));
}

/** Fills the window with a text. */
export function layOutText(lines: readonly string[], { columns, rows }: Size): readonly Line[] {
  const wrapped = lines.flatMap((line) => wrap(line, Math.max(columns, NARROWEST)));
  return Array.from({ length: rows }, (_, at) => styled('plain', (wrapped[at] ?? '').slice(0, columns)));
}

/** The table or, if it is too long, as many rows around the selected row as fit. */
function layOutTable({ rows, chosen }: View, columns: number, available: number): Line[] {
  const [headings = '', ...texts] = formatTable(rows, columns - MARK.length);
  const leader = leaderAmong(rows);
  const lines = texts.map((text, position): Line => {
    const row = rows[position];
    if (row?.id === chosen) return styled('chosen', MARK + text);
    const leads = row?.state.kind === 'status' && row.state.status === leader;
    return styled(leads ? 'bold' : 'plain', INDENT + text);
  });
  const position = rows.findIndex(({ id }) => id === chosen);
  const first = Math.max(
    0,
    Math.min(position - Math.floor((available - 1) / 2), lines.length - (available - 1)),
  );
  return [styled('dim', INDENT + headings), ...lines.slice(first, first + available - 1)];
}

function styled(style: Line['style'], text: string): Line {
  return { text, style };
}

/** Breaks a text into lines between words. A word that is too long for a line is split. */
export function wrap(text: string, width: number): string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    let rest = line === '' ? word : `${line} ${word}`;
    if (rest.length > width && line.trim() !== '') {
      lines.push(line);
      rest = INDENT + word;
    }
    for (; rest.length > width; rest = INDENT + rest.slice(width)) lines.push(rest.slice(0, width));
    line = rest;
  }
  return line.trim() === '' ? lines : [...lines, line];
}

/** Puts items side by side, as many on a line as fit. */
function join(items: readonly string[], width: number): string[] {
  const lines: string[] = [];
  for (const item of items) {
    const longer = lines.length === 0 ? item : `${lines.at(-1)}${GAP}${item}`;
    if (lines.length > 0 && longer.length <= width) lines[lines.length - 1] = longer;
    else lines.push(item);
  }
  return lines;
}
