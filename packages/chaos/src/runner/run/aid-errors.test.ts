import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import type { Environment } from '../environment/environment.ts';
import { lastLines } from '../environment/process/exits/log-tail.ts';
import { faultOf, recordedView } from '../view/view-of.test.support.ts';
import { AidErrors } from './aid-errors.ts';

interface Story {
  /** The output of an earlier process of the node, which the runner stopped. */
  readonly earlier?: string;
  /** The output of each process of the node that crashed. */
  readonly crashes: readonly string[];
  readonly fault?: 'kill' | 'power-loss';
}

function blamesDisk({ earlier = 'listening', crashes, fault = 'power-loss' }: Story): boolean {
  const directory = mkdtempSync(join(tmpdir(), 'seaworthy-log-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'n1.log');
  writeFileSync(file, `${[earlier, ...crashes].join('\n')}\n`);
  const { view, at } = recordedView();
  const errors = new AidErrors(at(0), true);
  at(0).invoke(0, { f: 'add', key: '', value: 1 }, 'n1');
  at(0).complete(0, { type: 'ok' });
  at(1).startFault(faultOf({ effects: fault === 'kill' ? ['stops'] : ['stops', 'loses-unsynced-data'] }));
  for (const output of crashes)
    at(2).note({ kind: 'crash', node: 'n1', description: '', log: lastLines(output) });
  const environment = { system: {}, disks: { wereMade: true }, nodes: [{ id: 'n1' }], logFile: () => file };
  const run = { assumptions: [], runErrors: [] };
  errors.explain(run, environment as unknown as Environment, view, []);
  return run.assumptions.length > 0;
}

const RENAME = "EXDEV: cross-device link not permitted, rename '/tmp/a' -> 'a'";
const FULL = 'write log: no space left on device';
const THROWN = `Error: ${RENAME}\n    at move (/app/a.js:1:1) {\n  errno: -18,\n  code: 'EXDEV'\n}`;
const UNCAUGHT = `node:fs:1\n  binding.rename(\n          ^\n\n${THROWN}\n\nNode.js v20.19.0`;
const GIVES_UP = 'the index is too short';

it.each<[string, Story]>([
  ['a warning before the real error', { crashes: [`warning: ${RENAME}\n${GIVES_UP}`] }],
  ['a warning before a silent exit', { crashes: [`10:00:01 WARN ${FULL}`] }],
  ['a warning in JSON', { crashes: [`{"level":40,"msg":"${FULL}"}`], fault: 'kill' }],
  ['an error with its way out', { crashes: [`${RENAME}; copying instead`] }],
  ['an exception after which the start went on', { crashes: [`${THROWN}\n${GIVES_UP}`] }],
  [
    'an error that an earlier start survived',
    { earlier: `10:00:01 ERROR ${FULL}`, crashes: [`10:00:07 ERROR ${FULL}`, `10:00:09 ERROR ${FULL}`] },
  ],
  ['an exception that an earlier start survived', { earlier: THROWN, crashes: [THROWN], fault: 'kill' }],
  [
    'a handled error before another exception',
    { crashes: [`${THROWN}\n${UNCAUGHT.replace(THROWN, 'Error: bad index\n    at b (/app/a.js:2:1)')}`] },
  ],
])('the runner does not treat %s as the cause of a crash', (_, story) => {
  expect(blamesDisk(story)).toBe(false);
});

it("the runner does not mistake the line after a Java thread's stack trace for that thread's error", () => {
  const earlier = `Exception in thread "a" java.lang.NullPointerException\n\tat A.run(A.java:1)\n${FULL}`;
  expect(blamesDisk({ earlier, crashes: [] })).toBe(false);
  expect(blamesDisk({ earlier: earlier.replace(FULL, `Caused by: ${FULL}`), crashes: [] })).toBe(true);
});

it.each<[string, Story]>([
  ['an uncaught exception', { crashes: [UNCAUGHT, UNCAUGHT] }],
  ['an exception that was caught elsewhere', { earlier: THROWN, crashes: [UNCAUGHT] }],
  [
    'a traceback',
    {
      crashes: [
        'Traceback (most recent call last):\n  File "/app/a.py", line 1, in <module>\n    os.rename(a, b)\nOSError: [Errno 18] Invalid cross-device link',
      ],
    },
  ],
  [
    'a panic',
    {
      crashes: [
        `thread 'main' panicked at src/main.rs:4:5:\ncalled unwrap() on an Err value: ${FULL}\nnote: run with RUST_BACKTRACE=1`,
      ],
    },
  ],
  ['the last words of each start', { crashes: [`10:00:07 ${FULL}`, `10:00:09 ${FULL}`] }],
  ['a path that looks like a level', { crashes: ['open /data/INFO/warn.log: no space left on device'] }],
  ['a fatal error before a shutdown', { crashes: [`10:00:07 PANIC: ${FULL}\n10:00:07 LOG: shut down`] }],
  ['an error before a shutdown', { crashes: [`ERROR ${FULL}\nshutting down`], fault: 'kill' }],
  ['an error that was tried again', { crashes: [Array(20).fill(`ERROR ${FULL}`).join('\n')] }],
])('the runner treats %s as the cause of a crash', (_, story) => {
  expect(blamesDisk(story)).toBe(true);
});
