import { count, plural } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { size } from '../format.ts';
import { button } from '../ui/index.ts';
import { headOf, isUtf8, type Bytes } from './bytes.ts';
import { compareLines, folded, type Line } from './compare.ts';
import { markedText } from './marked-text.ts';
import type { Item } from './store.ts';
import { describeValue, hexDump, indentedJson } from './value-forms.ts';

const FORMS = ['Text', 'JSON', 'Bytes'] as const;
type Form = (typeof FORMS)[number];
const FIRST_BYTES = 65_536;
/** A line of a comparison costs about as much to draw as this many bytes. */
const LINE_BYTES = 64;
const SIGNS = { same: ' ', added: '+', removed: '-' } as const;

/** The form that the user chose. If it is null, a value is shown as text, or as bytes if it is not UTF-8. */
const chosenForm = signal<Form | null>(null);
/** How much of a value is drawn. */
const shownBytes = signal(FIRST_BYTES);

export function resetValueText(): void {
  shownBytes.value = FIRST_BYTES;
  if (chosenForm.value !== 'JSON') chosenForm.value = null;
}

/**
 * Caches the last result of a function. This matters because the page is rendered for every letter typed, and a value
 * may be megabytes long.
 */
function memoized<Inputs extends readonly unknown[], Result>(
  compute: (...inputs: Inputs) => Result,
): (...inputs: Inputs) => Result {
  let last: { readonly inputs: Inputs; readonly result: Result } | null = null;
  return (...inputs) => {
    if (last?.inputs.every((input, at) => input === inputs[at]) !== true)
      last = { inputs, result: compute(...inputs) };
    return last.result;
  };
}

const factsOf = memoized((value: Bytes) => ({
  json: indentedJson(value),
  isText: isUtf8(value),
  description: describeValue(value),
}));

function formOf(value: Bytes): Form {
  const { json, isText } = factsOf(value);
  const chosen = chosenForm.value;
  return chosen === null || (chosen === 'JSON' && json === null) ? (isText ? 'Text' : 'Bytes') : chosen;
}

export function formButtons({ value }: Item): VNode {
  const choice = (form: Form): VNode =>
    button(form, () => (chosenForm.value = form), {
      isPressed: form === formOf(value),
      disabledBecause: form === 'JSON' && factsOf(value).json === null ? 'This value is not JSON' : null,
    });
  return h('span', { class: 'group', role: 'group', 'aria-label': 'Show it as' }, ...FORMS.map(choice));
}

function moreButton(text: string): VNode {
  return h(
    'div',
    { class: 'bar' },
    h('p', { class: 'hint' }, text),
    button('Show more', () => (shownBytes.value *= 4)),
  );
}

const block = memoized((bytes: Bytes, most: number, hexWidth: number | null): VNode => {
  const properties = { tabIndex: 0, role: 'group', 'aria-label': 'Value' };
  if (hexWidth === null)
    return h('pre', { ...properties, class: 'value' }, ...markedText(headOf(bytes, most)));
  return h('pre', { ...properties, class: 'value hex' }, hexDump(bytes.slice(0, most), hexWidth));
});

/** A value in the chosen form. */
export function valueText({ value }: Item): VNode {
  const form = formOf(value);
  const { json, description } = factsOf(value);
  const bytes = form === 'JSON' ? (json ?? value) : value;
  const hexWidth = window.innerWidth < 1_360 ? 8 : 16;
  return h(
    'div',
    { class: 'value-text' },
    block(bytes, shownBytes.value, form === 'Bytes' ? hexWidth : null),
    bytes.length > shownBytes.value
      ? moreButton(`Only the first ${size(shownBytes.value)} are shown.`)
      : null,
    h('p', { class: 'hint' }, `${description}.${form === 'JSON' ? ' Indented for reading.' : ''}`),
  );
}

/**
 * The diff of two values in the chosen form. If that form makes them look equal, as with JSON values that differ only
 * in white space, the raw values are compared instead.
 */
const linesOf = memoized((before: Bytes, after: Bytes, form: Form) => {
  const shown = (value: Bytes): Bytes | null =>
    form === 'JSON' ? indentedJson(value) : form === 'Bytes' ? hexDump(value, 8) : null;
  const [a, b] = [shown(before), shown(after)];
  return folded(a === null || b === null || a === b ? compareLines(before, after) : compareLines(a, b));
});

/** The differences between two versions. */
export function comparison(before: Item, after: Item): VNode {
  return compared(before, after, formOf(before.value), shownBytes.value);
}

const compared = memoized((before: Item, after: Item, form: Form, most: number): VNode => {
  const caption = `From revision ${count(before.modRevision)} (-) to ${count(after.modRevision)} (+).`;
  if (before.value === after.value) return h('p', { class: 'hint' }, 'Both versions have the same value.');
  let left = most;
  const rows: VNode[] = [];
  const row = (line: Line | number): VNode => {
    if (typeof line === 'number')
      return h('div', { class: 'skipped' }, `  ${plural(line, 'unchanged line')}`);
    const text = headOf(line.text, left);
    left -= line.text.length;
    return h('div', { class: line.kind }, `${SIGNS[line.kind]} `, ...markedText(text));
  };
  const lines = linesOf(before.value, after.value, form);
  for (const line of lines) {
    if (left <= 0) break;
    rows.push(row(line));
    if (left > 0) left = Math.max(0, left - LINE_BYTES);
  }
  return h(
    'div',
    { class: 'value-text' },
    h('pre', { class: 'value compared', tabIndex: 0, role: 'group', 'aria-label': 'Differences' }, ...rows),
    left < 0 || rows.length < lines.length ? moreButton('Only the first differences are shown.') : null,
    h('p', { class: 'hint' }, caption),
  );
});
