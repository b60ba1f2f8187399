import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { writeLog } from '../../report/logs.test.support.ts';
import { remarkOnExceptions } from './logged-exceptions.ts';
import { RunFolder } from './run-folder.ts';

const PYTHON = `Traceback (most recent call last):\n  File "/src/p.py", line 4, in get\n    d['n1']\nKeyError: 'n1'\n`;
const JAVA = 'Exception in thread "apply" java.lang.IllegalStateException: gap\n\tat J.apply(J.java:5)\n';
const STOPPED = {
  operations: { ok: 9 },
  rules: [{ name: 'liveness', verdict: 'invalid', violations: [] }],
  firstViolationSeconds: 31,
} as const;

/** The nodes n1 and n2 log `text` at 30 s, and another thread keeps logging afterwards. */
function remarksOn(text: string, outcome: Parameters<typeof remarkOnExceptions>[2]): string[] {
  const path = mkdtempSync(join(tmpdir(), 'seaworthy-exceptions-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  for (const node of ['n1', 'n2'])
    writeLog(path, node, [
      [30e9, text],
      [90e9, '12:00:00 ERROR no answer\n'.repeat(500)],
    ]);
  return remarkOnExceptions(new RunFolder(path), ['n0', 'n1', 'n2'], outcome);
}

it.each([
  [PYTHON, `File "/src/p.py", line 4, in get | KeyError: 'n1'`],
  [JAVA, 'Exception in thread "apply" java.lang.IllegalStateException: gap | at J.apply(J.java:5)'],
])('a remark quotes the exception of a thread whose process kept running (%#)', (text, quote) => {
  const remarks = [`n1 logged an exception without exiting (as did n2): ${quote}`];
  expect(remarksOn(text, STOPPED)).toEqual(remarks);
  expect(remarksOn(text, { operations: { ok: 0 } })).toEqual(remarks);
});

it('no remark quotes an exception that the service has survived, or an error without a stack trace', () => {
  expect(remarksOn(PYTHON, { operations: { ok: 9 } })).toEqual([]);
  expect(remarksOn(PYTHON, { ...STOPPED, firstViolationSeconds: 60 })).toEqual([]);
  expect(remarksOn('Error: refused\n', STOPPED)).toEqual([]);
});
