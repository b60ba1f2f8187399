// A second check may lack something that the first one had, such as the variables of the test. So when `analyze`
// reaches a different verdict, the earlier results stay in the folder, as `results-1.json` and `index-1.html`,
// `results-2.json` and so on.
import { existsSync } from 'node:fs';
import { copyFile, readFile } from 'node:fs/promises';
import { basename } from 'node:path';

import { z } from 'zod';

import { ChaosError, messageOf } from '../../../errors.ts';
import type { Verdict } from '../../verdict/results.ts';
import type { RunFolder } from './run-folder.ts';

const storedVerdict = z.object({ verdict: z.enum(['valid', 'invalid', 'unknown']) });

/** Makes copies of the stored results and their report, unless the stored verdict equals `verdict`. */
export async function keepOtherResults(folder: RunFolder, verdict: Verdict): Promise<void> {
  if (((await readVerdict(folder.file('results'))) ?? verdict) === verdict) return;
  const number = numbersOfKept(folder).length + 1;
  for (const name of ['report', 'results'] as const) {
    const copy = keptFile(folder, name, number);
    if (existsSync(folder.file(name)))
      await copyFile(folder.file(name), copy).catch((cause: unknown) => {
        throw new ChaosError('bad_arguments', `cannot write to ${copy}: ${messageOf(cause)}`, { cause });
      });
  }
}

/**
 * Returns a sentence for each different verdict that the run has had. The sentence names the first files with that
 * verdict.
 */
export async function remarkOnOtherResults(folder: RunFolder, verdict: Verdict): Promise<string[]> {
  const remarks = new Map<Verdict, string>();
  for (const number of [...numbersOfKept(folder), undefined]) {
    const [results, report] = [keptFile(folder, 'results', number), keptFile(folder, 'report', number)];
    const other = (await readVerdict(results)) ?? verdict;
    if (other === verdict || remarks.has(other)) continue;
    const when = (number ?? 1) === 1 ? 'at first' : 'in an earlier analysis';
    remarks.set(
      other,
      `The verdict has changed: this run was ${other.toUpperCase()} ${when}. Its folder keeps those results in ${basename(results)}, and their report in ${basename(report)}.`,
    );
  }
  return [...remarks.values()];
}

function numbersOfKept(folder: RunFolder): number[] {
  const numbers: number[] = [];
  while (existsSync(keptFile(folder, 'results', numbers.length + 1))) numbers.push(numbers.length + 1);
  return numbers;
}

/** The path of a kept copy, or of the current file if `number` is undefined. */
function keptFile(folder: RunFolder, name: 'results' | 'report', number: number | undefined): string {
  return number === undefined ? folder.file(name) : folder.file(name).replace(/\.\w+$/, `-${number}$&`);
}

/** Undefined if the file is missing or damaged. */
async function readVerdict(file: string): Promise<Verdict | undefined> {
  return await readFile(file, 'utf8')
    .then((json) => storedVerdict.parse(JSON.parse(json)).verdict)
    .catch(() => undefined);
}
