import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { pauseFor } from '../../../util/pause-for.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { NodeAddress } from '../../environment/environment.ts';
import { Recorder } from '../../history/recorder.ts';
import { excerptLogs } from '../../report/log-excerpts.ts';
import { RunFolder } from './run-folder.ts';
import { stampLogs } from './stamp-logs.ts';

useVirtualTime();

it('a log line is stamped with the time of the next history event or poll', async () => {
  const folder = new RunFolder(mkdtempSync(join(tmpdir(), 'seaworthy-stamps-')));
  onTestFinished(() => rmSync(folder.path, { recursive: true }));
  mkdirSync(folder.file('logs'));
  const file = folder.logFile('n1');
  appendFileSync(file, '');
  const recorder = new Recorder(null);
  const stop = stampLogs({ nodes: [{ id: 'n1' } as NodeAddress], logFile: () => file }, recorder, folder);
  await pauseFor(13);
  appendFileSync(file, 'before the event\n');
  const { time } = recorder.invoke(0, { f: 'read', key: 'k', value: null });
  appendFileSync(file, 'after it\n');
  await pauseFor(100);
  stop();
  const [first, second] = excerptLogs([{ node: 'n1', file }], undefined, 0)[0]?.lines ?? [];
  expect(first).toEqual([time, 'before the event']);
  expect(second?.[0]).toBeGreaterThan(time);
  expect(second?.[0]).toBeLessThan(time + 10e6);
});
