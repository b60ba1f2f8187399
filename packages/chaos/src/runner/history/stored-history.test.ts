import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished, vi } from 'vitest';

import type { HistoryEvent } from './event.ts';
import { fileSink, Recorder } from './recorder.ts';
import { StoredHistory } from './stored-history.ts';

it('StoredHistory yields all events even if the recorder keeps only the latest in memory', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-history-'));
  const warning = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(async () => {
    warning.mockRestore();
    await rm(directory, { recursive: true });
  });
  const files = [join(directory, 'history'), join(directory, 'keys')] as const;
  const recorder = new Recorder(fileSink(files[0]), undefined, fileSink(files[1]), 20_000);
  const all: HistoryEvent[] = [];
  recorder.subscribe((event) => all.push(event));
  for (let n = 0; n < 100; n++) {
    // Use three-byte characters, so that some of them are split between two chunks of the file.
    recorder.invoke(0, { f: 'put', key: 'k', value: '€'.repeat(500) });
    recorder.invoke(1, { f: 'txn', key: 'x', value: null, request: { do: 'txn', plan: {} } });
    recorder.abandonOpen('lost');
  }
  await recorder.end();
  expect(recorder.isComplete).toBe(false);
  expect(recorder.events.length).toBeLessThan(100);
  expect(recorder.events.at(-1)).toBe(all.at(-1));
  expect([...new StoredHistory(files)]).toEqual(all);
  expect([...new StoredHistory(files).validated()]).toEqual(all);
});
