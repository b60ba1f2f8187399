import { readFileSync } from 'node:fs';

import { ChaosError, messageOf } from '../../../packages/chaos/src/errors.ts';
import { readAreas } from './areas.ts';
import { findMarks } from './find-marks.ts';
import { digestOf, Reach, type ReachFile } from './reach.ts';

/** Reads what `chaos:sim-marks --json` wrote. Throws `bad_arguments`. `packages` is the directory of all packages. */
export function readReach(path: string, packages: string): Reach {
  let file: Partial<ReachFile> | null;
  try {
    file = JSON.parse(readFileSync(path, 'utf8')) as Partial<ReachFile> | null;
  } catch (error) {
    throw new ChaosError('bad_arguments', `--marks: cannot read ${path}: ${messageOf(error)}`);
  }
  const sources = readAreas(packages);
  if (file?.sources !== digestOf(sources) || file.seeds === undefined)
    throw new ChaosError(
      'bad_arguments',
      `--marks: ${path} was not measured on these sources; write it again with chaos:sim-marks --json`,
    );
  return new Reach(findMarks(sources).marks, file.seeds);
}
