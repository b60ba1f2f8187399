import { Readable } from 'node:stream';

import { expect, it } from 'vitest';

import type { JournalEntry } from '../environment/stdio/journal.ts';
import type { HistoryEvent } from '../history/event.ts';
import { findCarried } from './carried-values.ts';
import { excerptMessages } from './message-excerpts.ts';

const textOf = (body: object): string => JSON.stringify({ src: 'n0', dest: 'n1', body });

it.each([
  ['7', { entries: [{ term: 2, op: { key: 7, value: 3 } }] }, '{"key":7,"value":3}'],
  ['7', { Key: '7', from: 1, to: 3 }, '{"Key":"7","to":3}'],
  ['7', { txn: [['append', 7, 3]] }, '["append",7,3]'],
  ['7', { msgs: { 7: [[0, 3]] } }, '{"7":[[0,3]]}'],
  ['', { messages: [1, 3] }, '3'],
  ['', { message: 3 }, '{"message":3}'],
  ['7', { term: 7, index: 3 }, undefined],
  ['7', { key: 8, value: 3 }, undefined],
  ['7', { key: 7, from: 3, to: 1, msg_id: 3 }, undefined],
  ['7', { msgs: { 7: [[3, 0]] } }, undefined],
  ['', { message: 33, msg_id: 3, in_reply_to: 3, prevLogIndex: 3 }, undefined],
])('findCarried looks for the value 3 of the key "%s" in %j', (key, body, part) => {
  expect(findCarried(textOf(body), [{ key, value: '3' }])).toBe(part);
});

it("a message excerpt prefers a message with the violation's value to heartbeats that are closer in time", async () => {
  const write = { process: 0, f: 'write', key: '7', value: 3, node: 'n0' };
  const history = [
    { ...write, index: 0, time: 100, type: 'invoke' },
    { ...write, index: 1, time: 110, type: 'ok' },
  ] as HistoryEvent[];
  const journal = Array.from({ length: 500 }, (_, sent): JournalEntry => {
    const entries = sent === 50 || sent === 400 ? [{ key: 7, value: 3 }] : [];
    return { sent, arrived: sent, from: 'n0', to: 'n1', text: textOf({ term: 3, entries }) };
  });
  const violations = [{ sentence: 'lost.', key: '7', operations: [0] }];
  const [excerpt] = await excerptMessages(Readable.from(journal), history, [
    { name: 'linearizable', verdict: 'invalid', violations },
  ]);
  expect(excerpt?.messages.filter(({ carries }) => carries).map(({ sent }) => sent)).toEqual([400]);
});

it.each([
  ['the answer that contradicts the others', {}, [2, 0]],
  ['a write that dates the violation', { at: 0 }, [0, 2]],
])('the first message excerpt is centred on %s', async (_, dated, subjects) => {
  const history = ['write', 'read'].flatMap((f, at) =>
    ['invoke', 'ok'].map((type, end) => {
      const index = 2 * at + end;
      return { process: 0, f, key: '7', value: 3, node: 'n0', index, time: index, type };
    }),
  ) as HistoryEvent[];
  const journal = [{ sent: 1, arrived: 1, from: 'n0', to: 'n1', text: textOf({}) }];
  const excerpts = await excerptMessages(Readable.from(journal), history, [
    {
      name: 'linearizable',
      verdict: 'invalid',
      violations: [{ sentence: '', operations: [0, 2], ...dated }],
    },
  ]);
  expect(excerpts.map(({ subject }) => subject)).toEqual(subjects);
});
