import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { Journal, JOURNAL_FILE, LONG_MESSAGES_FILE, readJournal } from './journal.ts';
import { makeMessage } from './message.ts';

const MESSAGES = [10, 300, 20, 40_000, 40_001, 500].map((length) =>
  makeMessage('n0', 'n1', { entries: 'é'.repeat(length) }),
);

async function record(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-journal-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const journal = new Journal(directory);
  for (const message of MESSAGES) journal.add(message, 1000, null);
  journal.flush();
  return directory;
}

async function textsIn(directory: string): Promise<string[]> {
  const texts: string[] = [];
  for await (const { text } of readJournal(directory)) texts.push(text);
  return texts;
}

it('the journal returns long messages in full, and keeps the lines of messages.tsv short', async () => {
  const directory = await record();
  expect(await textsIn(directory)).toEqual(MESSAGES.map(({ line }) => line));
  expect((await readFile(join(directory, JOURNAL_FILE), 'utf8')).length).toBeLessThan(1500);
});

it.each([
  ['missing', (path: string) => rm(path)],
  ['damaged', (path: string) => writeFile(path, 'no gzip')],
])(
  'the journal returns only the beginnings of long messages if the file with their full text is %s',
  async (_, spoil) => {
    const directory = await record();
    await spoil(join(directory, LONG_MESSAGES_FILE));
    expect((await textsIn(directory)).map((text) => text.endsWith('...'))).toEqual([
      false,
      true,
      false,
      true,
      true,
      true,
    ]);
  },
);
