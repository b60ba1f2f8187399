import { button, chips, h, reducedMotion, searchBox, section } from '@seaworthy/porcupine/page';
import type { Span } from '@seaworthy/porcupine/page';
import type { LogExcerpt } from '../data.ts';
import type { Context } from './context.ts';
import * as format from './format.ts';
import { startOfLogs } from './log-range.ts';
import {
  findMatch,
  hasTimes,
  mergeRows,
  queryForKey,
  rowsOfLog,
  searchRows,
  type LogRow,
  type Query,
} from './log-rows.ts';
import { spanOfViolation } from './span.ts';
import type { Timeline } from './timeline.ts';

/** A list initially shows this many rows, and grows by this many rows at a time. */
const PAGE_ROWS = 400;
/** The list follows the timeline once the timeline has not moved for this long. */
const FOLLOW_MS = 80;

export interface Logs {
  readonly element: HTMLElement;
  /** Whether any log has stamps. */
  readonly hasTimes: boolean;
  showMoment(time: number): void;
  /** A button for the violation's key, and one for each of its values. */
  makeSearchButtons(): HTMLElement[];
}

/** The nodes' logs for the range of time that the timeline shows; undefined if no node has logged anything. */
export function makeLogs(context: Context, timeline: Timeline): Logs | undefined {
  return context.model.data.logExcerpts.length === 0 ? undefined : new LogsSection(context, timeline);
}

class LogsSection implements Logs {
  readonly element: HTMLElement;
  readonly hasTimes: boolean;
  readonly #context: Context;
  readonly #timeline: Timeline;
  readonly #rows: readonly LogRow[];
  readonly #search: HTMLInputElement;
  readonly #nodes: ReturnType<typeof chips>;
  readonly #status = h('p', { class: 'hint log-status', attributes: { 'aria-live': 'polite' } });
  readonly #timed = h('div');
  readonly #untimed = h('div');
  #query: Query = { text: '', isWord: false };
  /** The moment to which the list is scrolled. */
  #focus: number;
  /** The range that the list shows. */
  #shown: Span | undefined;

  constructor(context: Context, timeline: Timeline) {
    const { logExcerpts, story } = context.model.data;
    this.#context = context;
    this.#timeline = timeline;
    this.hasTimes = logExcerpts.some(hasTimes);
    this.#rows = mergeRows(context.model);
    this.#focus = story?.events.find(({ isEvidence }) => isEvidence)?.time ?? 0;
    const typed = (): void => this.#find({ text: this.#search.value.trim(), isWord: false });
    this.#search = searchBox('Search the logs', 'Search the logs', typed, typed);
    const names = logExcerpts.map(({ node }) => node);
    this.#nodes = chips('Logs', names, () => this.#find(this.#query));
    const words = this.makeSearchButtons();
    this.element = section(
      'node-logs',
      'Logs',
      this.hasTimes
        ? 'What the nodes printed during the time range that the timeline shows, interleaved with the events of the history. A range with a violation, or without a line, reaches back to the fault before it. Each line has the time at which it arrived.'
        : 'What the nodes printed. This run has no times for its log lines.',
      h(
        'div',
        { class: 'toolbar' },
        this.#nodes.element,
        this.#search,
        words.length > 0 && h('span', { class: 'hint' }, 'Search for'),
        ...words,
      ),
      this.hasTimes && this.#status,
      this.#timed,
      this.#untimed,
      ...logExcerpts.flatMap(describeOmission).map((text) => h('p', { class: 'hint' }, text)),
    );
    let timer = 0;
    context.view.onChange(() => {
      window.clearTimeout(timer);
      timer = window.setTimeout(() => this.#follow(), FOLLOW_MS);
    });
    // A list can be scrolled only once it is on the page.
    queueMicrotask(() => this.#find(this.#query));
  }

  showMoment(time: number): void {
    const { view } = this.#context;
    this.#focus = time;
    if (time < view.from || time > view.to) view.show(spanOfViolation({ from: time - 1e9, to: time + 1e9 }));
    this.#reveal({ text: '', isWord: false });
  }

  makeSearchButtons(): HTMLElement[] {
    const { words = [], key } = this.#context.model.data.story ?? {};
    return words.map((text) => {
      const label = `${text === key ? 'key ' : ''}${format.clip(format.visible(text), 32)}`;
      const search = (): void =>
        this.#searchWholeRun(text === key ? queryForKey(key, this.#rows) : { text, isWord: true });
      return button(label, search, { class: 'chip' });
    });
  }

  #searchWholeRun(query: Query): void {
    const { view } = this.#context;
    // Show the whole run, because the cause of a wrong key or value may have been logged long before the violation.
    view.show(view.whole);
    this.#reveal(query);
  }

  #reveal(query: Query): void {
    this.#search.value = query.text;
    this.#find(query);
    this.element.scrollIntoView({ behavior: reducedMotion() ? 'auto' : 'smooth', block: 'start' });
  }

  #find(query: Query): void {
    this.#query = query;
    this.#drawTimed();
    const untimed = this.#context.model.data.logExcerpts.filter((log) => !hasTimes(log));
    this.#untimed.replaceChildren(
      ...untimed.filter(({ node }) => this.#isChosen(node)).map((log) => this.#makeUntimed(log)),
    );
  }

  #follow(): void {
    const { from, to } = this.#context.view;
    if (from !== this.#shown?.from || to !== this.#shown.to) this.#drawTimed();
  }

  #isChosen(node: string): boolean {
    const chosen = this.#nodes.chosen();
    return chosen.size === 0 || chosen.has(node);
  }

  #select(rows: readonly LogRow[]): readonly LogRow[] {
    const chosen = rows.filter(
      ({ kind, source }) => kind === 'event' || kind === 'evidence' || this.#isChosen(source),
    );
    return searchRows(chosen, this.#query);
  }

  #drawTimed(): void {
    if (!this.hasTimes) return;
    const { view, model } = this.#context;
    const { to, whole } = view;
    this.#shown = { from: view.from, to };
    const admitted = this.#select(this.#rows);
    const from = startOfLogs(admitted, model.faults, view);
    const rows = admitted.filter(({ time, until }) => until >= from && time <= to);
    const inside = countLines(rows);
    const outside = countLines(admitted) - inside;
    const noun = this.#query.text === '' ? 'line' : 'matching line';
    const range = `${format.moment(Math.max(0, from))} to ${format.moment(to)}`;
    const showAll = button('Show the whole run', () => this.#timeline.show(whole), { class: 'link' });
    this.#status.replaceChildren(
      `${format.plural(inside, noun)} from ${range}`,
      ...(outside === 0 ? ['.'] : [`, and ${format.count(outside)} at other times. `, showAll]),
    );
    // Look for the event itself first, because many log lines may have the same time and are sorted before it.
    const exact = rows.findIndex(({ kind, time }) => kind === 'evidence' && time === this.#focus);
    const next = exact >= 0 ? exact : rows.findIndex(({ time }) => time >= this.#focus);
    const list = this.#makeList(rows, next < 0 ? rows.length - 1 : next, true);
    this.#timed.replaceChildren(...(rows.length === 0 ? [] : [list]));
    scrollToFocus(list);
  }

  #makeUntimed(log: LogExcerpt): HTMLElement {
    const rows = this.#select(rowsOfLog(log));
    const isSearched = this.#query.text !== '';
    const count = format.plural(countLines(rows), isSearched ? 'matching line' : 'line');
    const summary = `${format.visible(log.node)}: ${count}${this.hasTimes ? ', without times' : ''}`;
    const details = h('details', { class: 'log-file' }, h('summary', {}, summary));
    const fill = (): void => {
      const list = this.#makeList(rows, rows.length - 1, false);
      details.append(list);
      scrollToFocus(list);
    };
    if (rows.length > 0) details.addEventListener('toggle', fill, { once: true });
    details.open = rows.length > 0 && (isSearched || this.#context.model.data.story !== undefined);
    return details;
  }

  /** The rows around the one at `focus`, with buttons for more. */
  #makeList(rows: readonly LogRow[], focus: number, isTimed: boolean): HTMLElement {
    const make = (from: number, to: number): HTMLElement[] =>
      rows.slice(from, to).map((row, at) => this.#makeRow(row, isTimed, from + at === focus));
    const more = (from: number, to: number, way: 'earlier' | 'later'): HTMLElement[] => {
      if (from >= to) return [];
      const cut = way === 'earlier' ? Math.max(from, to - PAGE_ROWS) : Math.min(to, from + PAGE_ROWS);
      const expand = (): void =>
        link.replaceWith(
          ...(way === 'earlier'
            ? [...more(from, cut, way), ...make(cut, to)]
            : [...make(from, cut), ...more(cut, to, way)]),
        );
      const link = button(`Show ${way} lines (${format.count(to - from)})`, expand, { class: 'link' });
      return [link];
    };
    const first = Math.max(0, Math.min(focus - PAGE_ROWS / 2, rows.length - PAGE_ROWS));
    const end = Math.min(rows.length, first + PAGE_ROWS);
    return h(
      'div',
      {
        class: `log-list${isTimed ? ' timed' : ''}`,
        attributes: { tabindex: '0', role: 'group', 'aria-label': 'Log lines' },
        on: { pointerleave: () => this.#context.setCursor(undefined) },
      },
      ...more(0, first, 'earlier'),
      ...make(first, end),
      ...more(end, rows.length, 'later'),
    );
  }

  /** On a line that matches the search, the time links to the lines around that match. */
  #makeTime(time: number): HTMLElement {
    if (this.#query.text === '') return h('span', { class: 'time' }, format.moment(time));
    const props = { class: 'link time', title: 'Show all lines in this time range' };
    return button(format.moment(time), () => this.showMoment(time), props);
  }

  #makeRow({ kind, time, source, text }: LogRow, isTimed: boolean, isFocus: boolean): HTMLElement {
    return h(
      'div',
      {
        class: `log-row log-${kind}${isFocus ? ' focus' : ''}`,
        on: isTimed ? { pointerenter: () => this.#context.setCursor(time) } : {},
      },
      isTimed && this.#makeTime(time),
      isTimed && h('span', { class: 'source' }, format.visible(source)),
      h('span', { class: 'text' }, ...(kind === 'line' ? highlight(text, this.#query) : [text])),
    );
  }
}

function countLines(rows: readonly LogRow[]): number {
  return rows.filter(({ kind }) => kind === 'line').length;
}

function scrollToFocus(list: HTMLElement): void {
  list.scrollTop = (list.querySelector<HTMLElement>('.focus')?.offsetTop ?? 0) - list.clientHeight / 2;
}

function highlight(text: string, query: Query): (string | HTMLElement)[] {
  if (query.text === '') return [text];
  const parts: (string | HTMLElement)[] = [];
  let done = 0;
  for (let at = findMatch(text, query); at >= 0; at = findMatch(text, query, done)) {
    parts.push(text.slice(done, at), h('mark', {}, text.slice(at, at + query.text.length)));
    done = at + query.text.length;
  }
  return [...parts, text.slice(done)];
}

function describeOmission({ node, bytes, lines }: LogExcerpt): string[] {
  const omitted = lines.reduce(
    (sum, [, content]) => sum + (typeof content === 'string' ? 0 : content.bytes),
    0,
  );
  if (omitted === 0) return [];
  const share = `${format.count(omitted)} of the ${format.count(bytes)} bytes`;
  return [`This report and its search leave out ${share} of ${format.visible(`logs/${node}.log`)}.`];
}
