import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';

import type { Copy } from '../planting/copy.ts';
import { runProgram } from './run-program.ts';

/** A test that takes this long counts as hanging. */
const TEST_MS = 120_000;
/** If no test ends for this long, one is in a synchronous loop that its timeout cannot interrupt. */
const QUIET_MS = 300_000;

/** The first test that failed. */
export interface TestCatch {
  readonly test: string;
  /** Why it failed. */
  readonly message: string;
}

export interface TestRun {
  readonly package: string;
  /** The arguments of `vitest run` that select the tests. */
  readonly args: readonly string[];
  readonly signal: AbortSignal;
}

/** The fields of vitest's JSON report that are read. */
interface Report {
  readonly testResults: readonly FileResult[];
}

interface FileResult {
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
  const { package: owner, signal } = run;
  const cwd = join(copy.packages, owner);
  const report = join(copy.root, 'tests.json');
  await rm(report, { force: true });
  const args = [
    join(copy.root, 'node_modules', 'vitest', 'vitest.mjs'),
    ...['run', ...run.args],
    ...['--bail=1', '--passWithNoTests', `--testTimeout=${TEST_MS}`, `--hookTimeout=${TEST_MS}`],
    ...['--reporter=verbose', '--reporter=json', `--outputFile.json=${report}`],
  ];
  const { type, exitCode, outputTail } = await runProgram(args, { cwd, quietMs: QUIET_MS, signal });
  const failed = { message: outputTail };
  if (type === 'quiet') return { ...failed, test: 'the tests do not end' };
  if (exitCode === 0) return null;
  const text = await readFile(report, 'utf8').catch(() => null);
  if (text === null) return { ...failed, test: 'the tests end without a report' };
  const first = firstFailure(JSON.parse(text) as Report);
  return { ...failed, test: 'an error outside of all tests', ...first };
}

function firstFailure({ testResults }: Report): Partial<TestCatch> {
  for (const { assertionResults } of testResults) {
    const test = assertionResults.find(({ status }) => status === 'failed');
    if (test === undefined) continue;
    return { test: test.fullName, message: test.failureMessages.join('\n') };
  }
  const failed = testResults.find(({ status }) => status === 'failed');
  if (failed === undefined) return {};
  return { test: 'the file as a whole', message: failed.message };
}
