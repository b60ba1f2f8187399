import { visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { requestJson, messageOf } from '../api.ts';
import { h } from '../element.ts';
import { fieldsOf } from '../fields.ts';
import { pathOf, rangeOf, type Item } from './keys.ts';
import { COMMANDS, isCommand, readLine, typed } from './prompt-line.ts';

/** The entered lines and their results, the newest last. */
const transcript = signal<readonly { readonly line: string; readonly answer: string }[]>([]);
/** Completions of the current line. */
const offers = signal<readonly string[]>([]);
const KEPT = 20;
/** The number of lines answered so far. */
const count = signal(0);
const LISTED = 100;
const OFFERED = 12;

async function keysWith(prefix: string, limit: number): Promise<readonly Item[]> {
  const { items } = await requestJson<{ readonly items: readonly Item[] }>(
    `v1/kv?${rangeOf(prefix)}&keysOnly=true&limit=${limit}`,
  );
  return items;
}

async function run(line: string): Promise<string> {
  const [command, key = '', value = ''] = readLine(line);
  const path = pathOf({ key });
  const body = JSON.stringify({ value });
  switch (command) {
    case 'get': {
      const item = await requestJson<Item>(
        value === '' ? path : `${path}?revision=${encodeURIComponent(value)}`,
      );
      return item.encoding === 'base64' ? `${item.value} (base64)` : (item.value ?? '');
    }
    case 'put':
      return report(await requestJson(path, { method: 'PUT', body }));
    case 'append':
      return report(await requestJson(`${path}/append`, { method: 'POST', body }));
    case 'del':
      return report(await requestJson(path, { method: 'DELETE' }));
    case 'list': {
      const items = await keysWith(key, LISTED);
      const more = items.length === LISTED ? [`(only the first ${LISTED})`] : [];
      return items.length === 0 ? 'No such keys.' : [...items.map((item) => item.key), ...more].join('\n');
    }
  }
}

function report({ revision }: { readonly revision: number }): string {
  return `Done, revision ${revision}.`;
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
  const items = await keysWith(start, OFFERED).catch(() => []);
  offers.value = items
    .filter(({ keyEncoding }) => keyEncoding !== 'base64')
    .map(({ key }) => `${command} ${typed(key)}`);
}

/** A command prompt for reading and writing keys. */
export function promptView(): VNode {
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    const line = fieldsOf(event)('line');
    (event.currentTarget as HTMLFormElement).reset();
    void run(line)
      .catch(messageOf)
      .then((answer) => {
        transcript.value = [...transcript.value, { line, answer }].slice(-KEPT);
        count.value++;
      });
  };
  return h(
    'form',
    { class: 'card prompt', onSubmit, 'aria-label': 'Prompt' },
    transcript.value.length === 0
      ? null
      : h(
          'pre',
          { role: 'log', key: `answer ${count.value}`, ref: toEnd },
          transcript.value
            .map(({ line, answer }) => `> ${visible(line)}\n${answer.split('\n').map(visible).join('\n')}`)
            .join('\n'),
        ),
    h('input', {
      name: 'line',
      class: 'search',
      required: true,
      autocomplete: 'off',
      'aria-label': 'Command',
      placeholder: Object.values(COMMANDS).join(',  '),
      list: 'offers',
      onInput: ({ currentTarget }: { readonly currentTarget: HTMLInputElement }) =>
        void complete(currentTarget.value),
    }),
    h('datalist', { id: 'offers' }, ...offers.value.map((line) => h('option', { key: line, value: line }))),
  );
}
