import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';

import { z } from 'zod';

import { settleAll } from '../environment/controls/network/settle-all.ts';
import type { Verdict } from '../verdict/results.ts';
import { ChaosError, messageOf } from '../../errors.ts';
import type { FinishedRun } from '../report/finished-run.ts';
import { renderJunit } from '../report/junit.ts';
import { renderMarkdown } from '../report/markdown.ts';
import { checkOutputFile } from '../../util/output-file.ts';
import { checkOptions, expecting, OPTIONAL, type FieldsOf } from '../../util/parse-definition.ts';
import { warn } from '../../util/unknown-names.ts';

export interface RepeatOptions {
  /** The maximum number of runs. Default 1. */
  readonly count?: number | undefined;
  /** How many runs are performed in parallel. Default 1. */
  readonly jobs?: number | undefined;
  /** The seed of the first run. Each further run uses the next higher seed. */
  readonly seed: number;
  /** When aborted, no further run begins. */
  readonly signal?: AbortSignal | undefined;
  /** A file for the results as JUnit XML. */
  readonly junit?: string | undefined;
  /** A file for a summary in Markdown. The file that `GITHUB_STEP_SUMMARY` names is appended to. */
  readonly markdown?: string | undefined;
}

const countOption = expecting(
  'a whole number above 0',
  (value: number) => Number.isSafeInteger(value) && value >= 1,
);

const schema = z.strictObject({
  count: countOption.optional(),
  jobs: countOption.optional(),
  seed: expecting('a whole number', Number.isSafeInteger),
  signal: OPTIONAL.object,
  junit: OPTIONAL.text,
  markdown: OPTIONAL.text,
} satisfies FieldsOf<RepeatOptions>);

export interface RepeatOutcome {
  /** `valid` only if all requested runs took place and were valid. */
  readonly verdict: Verdict;
  readonly runs: readonly FinishedRun[];
}

/**
 * Runs a test with consecutive seeds until a run is invalid. `number` counts from 1. If a run rejects, this function
 * writes the error to the output files and then rejects too. But if another run is invalid, the error causes only a
 * warning. `needless` is aborted once a run is invalid, so that a run which is still waiting to start can reject with
 * its reason instead.
 */
export async function repeatTest(
  options: RepeatOptions,
  run: (seed: number, number: number, needless: AbortSignal) => Promise<FinishedRun>,
): Promise<RepeatOutcome> {
  checkOptions('repeatTest', schema, options);
  const { count = 1, jobs = 1, seed, signal, junit, markdown } = options;
  if (junit !== undefined && markdown !== undefined && resolve(junit) === resolve(markdown))
    throw new ChaosError('bad_arguments', `junit and markdown both name ${junit}; choose two files`);
  checkOutputFile(junit, 'JUnit report');
  if (!isAppendedTo(markdown)) checkOutputFile(markdown, 'Markdown summary');
  const runs: FinishedRun[] = [];
  const isInvalid = (): boolean => runs.some(({ results }) => results.verdict === 'invalid');
  const unfinished = (): string | undefined =>
    runs.length === count || isInvalid() ? undefined : `only ${runs.length} of ${count} runs have finished`;
  // Write the files early, so that a wrong path is found at once, and so that a killed job leaves no passing result
  // behind.
  await write(markdown, '');
  let error: string | undefined;
  let begun = 0;
  const needless = new AbortController();
  let writing = Promise.resolve();
  const work = async (): Promise<void> => {
    try {
      while (begun < count && !isInvalid() && error === undefined && signal?.aborted !== true) {
        const at = begun++;
        await (writing = writing.then(() => write(junit, renderJunit(runs, unfinished()))));
        if (isInvalid()) return;
        const { folder, experiment, results } = await run(
          at === 0 ? seed : (seed + at) % 2 ** 32,
          at + 1,
          needless.signal,
        );
        runs.push({ folder, experiment, results });
        if (isInvalid()) needless.abort();
      }
    } catch (thrown) {
      if (needless.signal.aborted && thrown === needless.signal.reason) return;
      error ??= messageOf(thrown);
      throw thrown;
    }
  };
  const unlessInvalid = (thrown: unknown): void => {
    if (!isInvalid()) throw thrown;
    warn(`a run is invalid, and there was also an error: ${messageOf(thrown)}`);
  };
  try {
    await settleAll(Array.from({ length: Math.min(jobs, count) }, work)).catch(unlessInvalid);
  } finally {
    await write(junit, renderJunit(runs, error ?? unfinished())).catch(unlessInvalid);
    await write(markdown, renderMarkdown(runs, error ?? unfinished())).catch(unlessInvalid);
  }
  const areValid = unfinished() === undefined && runs.every(({ results }) => results.verdict === 'valid');
  return { verdict: isInvalid() ? 'invalid' : areValid ? 'valid' : 'unknown', runs };
}

function isAppendedTo(file: string | undefined): boolean {
  return file === process.env['GITHUB_STEP_SUMMARY'];
}

async function write(file: string | undefined, text: string): Promise<void> {
  if (file === undefined) return;
  try {
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, text, { flag: isAppendedTo(file) ? 'a' : 'w' });
  } catch (cause) {
    throw new ChaosError('bad_arguments', `cannot write to ${file}: ${messageOf(cause)}`, { cause });
  }
}
