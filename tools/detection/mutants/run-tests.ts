import { readFile, rm } from 'node:fs/promises';
import { join, relative } from 'node:path';

import type { Copy } from './copy.ts';
import { runProgram } from './run-program.ts';

/** A test that takes this long counts as hanging. */
const TEST_MS = 120_000;
/** If no test ends for this long, one is in a synchronous loop that its timeout cannot interrupt. */
const QUIET_MS = 300_000;

/** The first test that failed. */
export interface TestCatch {
  readonly by: 'test';
  readonly package: string;
  /** Below the package; null if it is not known which one failed. */
  readonly file: string | null;
  readonly test: string;
  /** Why it failed. */
  readonly message: string;
}

export interface TestRun {
  readonly package: string;
  /** The command of vitest, and the files that it is about. */
  readonly command: readonly ['related' | 'run', ...string[]];
  /** Test files, below the package, that are not run. */
  readonly leaveOut: readonly string[];
  /** The tests count as endless when none of them ends for this long. Default: five minutes. */
  readonly quietMs?: number | undefined;
  readonly signal: AbortSignal;
}

/** The fields of vitest's JSON report that are read. */
interface Report {
  readonly testResults: readonly FileResult[];
}

interface FileResult {
  readonly name: string;
  readonly status: string;
  readonly message: string;
  readonly assertionResults: readonly {
    readonly status: string;
    readonly fullName: string;
    readonly failureMessages: readonly string[];
  }[];
}

/** Runs unit tests in a copy of the repository until one fails. Null if none does. */
export async function runTests(copy: Copy, run: TestRun): Promise<TestCatch | null> {
  const { package: owner, command, leaveOut, quietMs = QUIET_MS, signal } = run;
  const cwd = join(copy.packages, owner);
  const report = join(copy.root, 'tests.json');
  await rm(report, { force: true });
  const args = [
    join(copy.root, 'node_modules', 'vitest', 'vitest.mjs'),
    ...command,
    ...['--run', '--bail=1', '--passWithNoTests', `--testTimeout=${TEST_MS}`, `--hookTimeout=${TEST_MS}`],
    ...['--reporter=verbose', '--reporter=json', `--outputFile.json=${report}`],
    ...leaveOut.map((file) => `--exclude=${file}`),
  ];
  const { type, exitCode, outputTail } = await runProgram(args, { cwd, quietMs, signal });
  const failed = { by: 'test', package: owner, file: null, message: outputTail } as const;
  if (type === 'quiet') return { ...failed, test: 'the tests do not end' };
  if (exitCode === 0) return null;
  const text = await readFile(report, 'utf8').catch(() => null);
  if (text === null) return { ...failed, test: 'the tests end without a report' };
  const first = firstFailure(JSON.parse(text) as Report, cwd);
  return { ...failed, test: 'an error outside of all tests', ...first };
}

function firstFailure({ testResults }: Report, cwd: string): Partial<TestCatch> {
  for (const { name, assertionResults } of testResults) {
    const test = assertionResults.find(({ status }) => status === 'failed');
    if (test === undefined) continue;
    return { file: relative(cwd, name), test: test.fullName, message: test.failureMessages.join('\n') };
  }
  const failed = testResults.find(({ status }) => status === 'failed');
  if (failed === undefined) return {};
  return { file: relative(cwd, failed.name), test: 'the file as a whole', message: failed.message };
}
