import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import { defineSystem } from '../environment/define-system.ts';
import { emptiedLine } from '../environment/emptied.ts';
import { endLastLine, markIncomplete, takeLastLine } from '../environment/logs/log-ends.ts';
import type { LogPatterns } from '../environment/logs/log-patterns.ts';
import type { FailedAssertion } from './findings.ts';
import { LogSearch } from './log-search.ts';

function searching(
  patterns: LogPatterns,
  logStart = 0,
): { search: LogSearch; file: string; failures: FailedAssertion[] } {
  const folder = mkdtempSync(join(tmpdir(), 'seaworthy-search-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'n1.log');
  const failures: FailedAssertion[] = [];
  const source = {
    nodes: () => ['n1'],
    logFile: () => file,
    logStart: () => logStart,
    timeOf: (_: string, offset: number) => offset,
  };
  return { search: new LogSearch(patterns, source, (one) => failures.push(one)), file, failures };
}

describe('LogSearch', () => {
  it.each([
    ['a last line without a newline', /^panic$/, 'ok\npanic'],
    ['CRLF', /^panic$/, 'ok\r\npanic\r\n'],
    ['colours', /^panic: x$/, '\u001B[31mpanic\u001B[0m: x\n'],
    ['the flags g and y', /panic/gy, 'a panic\n'],
    ['a text with special characters', 'a.b(', 'axb(\nx a.b(\n'],
    ['a line of several mebibytes', 'panic', `${'x'.repeat(5 * 262_144 - 2)}panic${'x'.repeat(2e6)}\n`],
  ])('finds a match despite %s', async (_, pattern, log) => {
    const { search, file, failures } = searching({ never: [pattern], sometimes: [pattern, 'absent'] });
    writeFileSync(file, log);
    expect(await search.finish()).toMatchObject({ met: 1, unmet: ['no node logged `absent`'], losses: [] });
    expect(failures).toHaveLength(1);
    expect(JSON.stringify(failures).length).toBeLessThan(2000);
  });

  it('judges only whole lines, wherever a write ends', async () => {
    const { search, file, failures } = searching({ never: [/^pän$/, /^pänic$/] });
    for (const byte of Buffer.from('ok\npänic\n')) {
      appendFileSync(file, Buffer.of(byte));
      await search.advance();
    }
    expect(failures).toMatchObject([{ node: 'n1', log: ['pänic'], at: 3 }]);
  });

  it('notices that a log was truncated, although it has grown longer since', async () => {
    const { search, file } = searching({ never: ['panic'] });
    writeFileSync(file, 'first start\n');
    await search.advance();
    writeFileSync(file, 'the second start\n');
    expect((await search.finish()).losses).toEqual([expect.stringContaining('the node truncated it')]);
  });

  it.each([
    ['dismisses an error of the clock', '', '', []],
    ['doubts any other forbidden line', 'Error: no schema\n', '', [expect.stringContaining('no schema')]],
    ['doubts a forbidden line inside the trace', '', '    Error: gap\n', [expect.stringContaining('gap')]],
  ])('in a start that was given up, %s', async (_, before, inside, losses) => {
    const first = `${before}Exception in thread Thread-1:
Traceback (most recent call last):
  File "server.py", line 7, in tick
    tick(tries - 1)
${inside}  [Previous line repeated 2 more times]
  File "server.py", line 9, in tick
    time.sleep(0.05)
OSError: [Errno 22] Invalid argument
`;
    const { search, file, failures } = searching({ never: [/Error|Exception|Traceback/] }, first.length);
    writeFileSync(file, `${first}Error: in the second start\n`);
    expect((await search.finish()).losses).toEqual(losses);
    expect(failures.flatMap(({ log }) => log)).toEqual(['Error: in the second start']);
  });

  it('reports up to three different lines that match one pattern', async () => {
    const { search, file, failures } = searching({ never: ['panic'] });
    writeFileSync(file, ['a at 1', 'a at 22', 'b', 'c', 'd'].map((what) => `panic: ${what}\n`).join(''));
    await search.finish();
    expect(failures.flatMap(({ log }) => log)).toEqual(['panic: a at 1', 'panic: b', 'panic: c']);
  });

  it('reports a pattern once, so that many matches hide no other pattern', async () => {
    const { search, file, failures } = searching({ never: ['noise', 'panic'] });
    writeFileSync(file, `${'noise\n'.repeat(100_000)}panic\n`);
    await search.finish();
    expect(failures.map(({ at }) => at)).toEqual([0, 600_000]);
  });

  it('sees the first line of a start that follows a torn line', async () => {
    const { search, file, failures } = searching({ never: [/^panic/] });
    writeFileSync(file, 'torn');
    endLastLine(file);
    appendFileSync(file, 'panic\n');
    await search.finish();
    expect(failures).toHaveLength(1);
  });

  it("reports an incomplete log, and does not match the runner's own lines", async () => {
    const { search, file, failures } = searching({ never: [/error|emptied/i] });
    writeFileSync(file, `${emptiedLine('n1')}Error: no such container\n`);
    markIncomplete(file, takeLastLine(file, 0));
    expect((await search.finish()).losses).toEqual([
      'the log of n1 may lack lines (Error: no such container)',
    ]);
    expect(failures).toEqual([]);
  });

  it('reports a log that is missing or was truncated', async () => {
    expect((await searching({ never: ['panic'] }).search.finish()).losses).toHaveLength(1);
    const { search, file, failures } = searching({ never: ['panic'] });
    writeFileSync(file, 'a long first line\n');
    await search.advance();
    writeFileSync(file, 'panic\n');
    expect((await search.finish()).losses).toHaveLength(1);
    expect(failures).toHaveLength(1);
  });
});

it.each([
  [{ nevr: [] }, 'never'],
  [{ never: 'panic' }, 'a list'],
  [{ sometimes: [''] }, 'not empty'],
  [[/x/], 'an object'],
])('defineSystem refuses the logs %j', (logs, advice) => {
  expect(() => defineSystem({ name: 'a', logs: logs as LogPatterns })).toThrow(
    new RegExp(`^system\\.logs.*${advice}`),
  );
});
