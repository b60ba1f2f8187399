import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, it } from 'vitest';

import { queueStamp } from '../environment/logs/stamps.ts';
import { NodeLog } from '../environment/stdio/node-log.ts';
import type { LogLine, Story } from './data.ts';
import { excerptLogs } from './log-excerpts.ts';
import { writeLog } from './logs.test.support.ts';

const END = 1e6;
let run: string;

beforeEach(() => void (run = mkdtempSync(join(tmpdir(), 'seaworthy-logs-'))));
afterEach(() => rmSync(run, { recursive: true }));

function storyAt(time: number, ...words: string[]): Story {
  return {
    sentence: '',
    from: time,
    to: time,
    words,
    events: [{ time, kind: 'crash', text: '', isEvidence: true }],
  };
}

function linesOf(file: string, story?: Story): readonly LogLine[] {
  return excerptLogs([{ node: 'n1', file }], story, END)[0]?.lines ?? [];
}

/** Line `n` arrives at the time `n`, and has 1000 bytes. */
function chatter(count: number): [number, string][] {
  return Array.from({ length: count }, (_, time) => [time, `${`line ${time} `.padEnd(999, 'x')}\n`]);
}

function isTrue([time, text]: LogLine): boolean {
  return typeof text !== 'string' || !text.startsWith('line') || text.startsWith(`line ${time} `);
}

it('a log excerpt gives each line the time of its first byte, and converts the line to plain text', () => {
  const file = writeLog(run, 'n1', [
    [5, '\x1b[31mred\x1b[0m\r\n\nbegun'],
    [7, Buffer.from([32, 0xff, 10])],
    [null, 'at the stop'],
  ]);
  expect(linesOf(file)).toEqual([
    [5, 'red'],
    [5, 'begun \ufffd'],
    [END, 'at the stop'],
  ]);
});

it('a log without timestamps gets an excerpt without times, and a missing log gets no excerpt', () => {
  expect(linesOf(writeLog(run, 'n1', [[null, 'old\n']]), storyAt(1))).toEqual([[null, 'old']]);
  expect(excerptLogs([{ node: 'n2', file: join(run, 'none.log') }], undefined, END)).toEqual([]);
});

it('the excerpt of a large log keeps the lines that are near the violation or mention its value', () => {
  const lines = linesOf(writeLog(run, 'n1', chatter(10_000)), storyAt(6000, '1234'));
  const kept = lines.filter(([, text]) => typeof text === 'string').map(([time]) => time);
  const omitted = lines.reduce((sum, [, gap]) => sum + (typeof gap === 'string' ? 0 : gap.bytes), 0);
  expect(kept).toEqual(expect.arrayContaining([0, 1234, 5000, 6000, 7000, 9999]));
  expect(kept.length).toBeLessThan(3200);
  expect(omitted + 1000 * kept.length).toBe(10_000_000);
  expect(lines.every(isTrue)).toBe(true);
});

it('a log excerpt limits the number of lines and the length of each line', () => {
  expect(linesOf(writeLog(run, 'n1', [[1, '.\n'.repeat(20_000)]])).length).toBeLessThan(5010);
  expect(JSON.stringify(linesOf(writeLog(run, 'n2', [[1, 'x'.repeat(5e6)]]))).length).toBeLessThan(5000);
});

it('a log excerpt has correct times after the middle of the log was dropped', () => {
  const file = writeLog(run, 'n1', [...chatter(8999), [null, 'line 8999 has a queued stamp\n']]);
  queueStamp(file, { time: 8999, size: statSync(file).size });
  new NodeLog(file).trim();
  const lines = linesOf(file, storyAt(8990));
  expect(lines.at(-1)?.[0]).toBe(8999);
  expect(lines.every(isTrue)).toBe(true);
});
