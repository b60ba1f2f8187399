import { count, visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { sentenceOf } from '../api.ts';
import { h, type Child } from '../element.ts';
import { fieldsOf } from '../fields.ts';
import { size } from '../format.ts';
import { refresh } from '../poll.ts';
import { askToDelete } from './attempt.ts';
import { headOf, type Bytes } from './bytes.ts';
import { rangeOf } from './listing.ts';
import { markedText, nameText } from './marked-text.ts';
import { isStale } from './poll-keys.ts';
import { COMMANDS, isCommand, readLine, typed } from './prompt-line.ts';
import { within } from './readable.ts';
import { allowed, may, whyNoWrites } from './rights.ts';
import { VERBATIM } from './search-field.ts';
import { Reader, removeAny, replace, write, type Batch } from './store.ts';

/** The entered lines with their results, the newest last. */
const transcript = signal<readonly VNode[]>([]);
/** Completions of the current line. */
const offers = signal<readonly string[]>([]);
const KEPT = 20;
/** The number of lines answered so far. */
const answered = signal(0);
const LISTED = 100;
const OFFERED = 12;
const SHOWN_BYTES = 16_384;

function reader(): Reader {
  return new Reader(null, isStale.value);
}

async function keysWith(prefix: Bytes, limit: number): Promise<Batch> {
  return await within(reader(), allowed('read')).range(rangeOf(prefix), { keysOnly: true, limit });
}

let lastWrite: Promise<unknown> = Promise.resolve();

/** Sends writes one at a time, so that a slow write cannot overwrite a write that was entered later. */
function inTurn<Result>(send: () => Promise<Result>): Promise<Result> {
  const result = lastWrite.then(send);
  lastWrite = result.catch(() => undefined);
  return result;
}

async function run(line: string): Promise<readonly Child[]> {
  const [command, key = '', value = ''] = readLine(line);
  if (command === 'get') return await get(key, value);
  if (command === 'list') {
    const { items, hasMore } = await keysWith(key, LISTED);
    if (items.length === 0) return ['No such keys.'];
    const names = items.map((item) => h('div', null, nameText(item.key)));
    return [...names, hasMore ? `(only the first ${items.length})` : null];
  }
  const obstacle = whyNoWrites(key);
  if (obstacle !== null) return [`${obstacle}.`];
  const result =
    command === 'put'
      ? await inTurn(() => put(key, value))
      : command === 'del'
        ? await del(key)
        : report(await inTurn(() => write(command, key, value)));
  refresh();
  return [result];
}

async function get(key: Bytes, revision: string): Promise<readonly Child[]> {
  if (!/^([1-9]\d*)?$/.test(revision)) return ['A revision is a whole number from 1.'];
  const item = await reader().key(key, revision === '' ? {} : { revision: Number(revision) });
  if (item === null) return ['No such key.'];
  const head = headOf(item.value, SHOWN_BYTES);
  const rest =
    head === item.value ? null : `\n(only the first ${size(SHOWN_BYTES)} of ${size(item.value.length)})`;
  return [...markedText(head), rest];
}

/**
 * Writes a value. The key keeps its lease, unless the user is not allowed to read the key and so cannot learn the
 * lease.
 */
async function put(key: Bytes, value: Bytes): Promise<string> {
  if (!may('read', key)) return `${report(await write('put', key, value))} The key has no lease now.`;
  const before = await reader().key(key, { keysOnly: true });
  if (before === null || before.lease === 0) return report(await write('put', key, value));
  const revision = await replace(key, value, before);
  if (revision === null) return 'Another client has just changed this key. Nothing was written.';
  return `${report(revision)} The key keeps lease ${before.lease}.`;
}

async function del(key: Bytes): Promise<string> {
  if (!(await askToDelete(key))) return 'Not deleted.';
  const revision = await inTurn(() => removeAny(key));
  return revision === null ? 'No such key.' : report(revision);
}

function report(revision: number): string {
  return `Done, revision ${count(revision)}.`;
}

/** Scrolls to a new result once; the user can then scroll back. */
function toEnd(log: Element | null): void {
  if (log !== null) log.scrollTop = log.scrollHeight;
}

async function complete(line: string): Promise<void> {
  const [, command = '', start = ''] = /^\s*(\S+)\s+(\S*)$/.exec(line) ?? [];
  if (!isCommand(command)) {
    offers.value = Object.keys(COMMANDS).map((name) => `${name} `);
    return;
  }
  try {
    const { items } = await keysWith(readLine(`list ${start}`)[1] ?? '', OFFERED);
    offers.value = items.map(({ key }) => `${command} ${typed(key)}`);
  } catch {
    offers.value = [];
  }
}

/** A command prompt for reading and writing keys. */
export function promptView(): VNode {
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    const line = fieldsOf(event)('line');
    (event.currentTarget as HTMLFormElement).reset();
    void run(line)
      .catch((error: unknown) => [visible(sentenceOf(error))])
      .then((answer) => {
        transcript.value = [
          ...transcript.value,
          h('div', null, h('b', null, `> ${visible(line)}`), h('div', null, ...answer)),
        ].slice(-KEPT);
        answered.value++;
      });
  };
  return h(
    'form',
    { class: 'card prompt', onSubmit, 'aria-label': 'Prompt' },
    transcript.value.length === 0
      ? null
      : h(
          'pre',
          { role: 'log', tabIndex: 0, key: `answer ${answered.value}`, ref: toEnd },
          ...transcript.value,
        ),
    h('input', {
      name: 'line',
      class: 'input',
      required: true,
      ...VERBATIM,
      'aria-label': 'Command',
      placeholder: `Command: ${Object.keys(COMMANDS).join(', ')}`,
      list: 'offers',
      onInput: ({ currentTarget }: { readonly currentTarget: HTMLInputElement }) =>
        void complete(currentTarget.value),
    }),
    h('datalist', { id: 'offers' }, ...offers.value.map((line) => h('option', { key: line, value: line }))),
  );
}
