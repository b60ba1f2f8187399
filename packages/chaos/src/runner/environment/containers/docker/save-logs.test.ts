import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { excerptLogs } from '../../../report/log-excerpts.ts';
import { writeLog } from '../../../report/logs.test.support.ts';
import { copyStamps } from './save-logs.ts';

it("copyStamps copies the engine's timestamp for each new line, even if the engine has split a long line", async () => {
  const run = mkdtempSync(join(tmpdir(), 'seaworthy-stamps-'));
  onTestFinished(() => rmSync(run, { recursive: true }));
  const long = 'x'.repeat(70_000);
  const file = writeLog(run, 'n1', [
    [1, 'saved before\n'],
    [null, `a\n${long}${long}\nb\nunfinished`],
  ]);
  const timed = [
    '2027-01-01T00:00:01.500000000Z a',
    `2027-01-01T00:00:02.000000000Z ${long}2027-01-01T00:00:02.100000000Z ${long}`,
    '2027-01-01T00:00:01.999000000Z b',
    '2027-01-01T02:00:03.25+02:00 unfinished',
  ];
  const copy = writeLog(run, 'timed', [[null, timed.join('\n')]]);
  await copyStamps(copy, file, 'saved before\n'.length, Date.parse('2027-01-01T00:00:00Z'));
  const lines = excerptLogs([{ node: 'n1', file }], undefined, 0)[0]?.lines;
  expect(lines?.map(([time]) => time)).toEqual([1, 1.5e9, 2e9, 2e9, 3.25e9]);
});
