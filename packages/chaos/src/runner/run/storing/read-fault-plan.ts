import { stat } from 'node:fs/promises';

import { ChaosError, messageOf } from '../../../errors.ts';
import { readTextFile } from '../../../util/read-text-file.ts';
import type { FaultPlan } from '../../nemesis/interface/fault-plan.ts';
import { parseFaultPlan } from '../../nemesis/parse-plan.ts';
import { RunFolder } from './run-folder.ts';

/** Reads a plan from its file, or from the folder of a run. Throws `unreadable_file` or `bad_arguments`. */
export async function readFaultPlan(path: string): Promise<FaultPlan> {
  let file = path;
  let text: string;
  try {
    if ((await stat(path)).isDirectory()) file = new RunFolder(path).file('plan');
    text = await readTextFile(file);
  } catch (cause) {
    throw new ChaosError('unreadable_file', `cannot read the plan ${file}: ${messageOf(cause)}`, { cause });
  }
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (cause) {
    throw new ChaosError('bad_arguments', `${file}: expected JSON (${messageOf(cause)})`, { cause });
  }
  return parseFaultPlan(file, json);
}
