import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { plant, type Bug } from './bug.ts';

interface PlantedSource {
  /** Relative to `packages/`. */
  readonly file: string;
  readonly original: string;
  readonly planted: string;
}

/** Each file that a bug changes, without and with the bug. Throws if an edit no longer applies. */
export function plantedSources(packages: string, { id, edits }: Bug): readonly PlantedSource[] {
  return [...new Set(edits.map(({ file }) => file))].map((file) => {
    const original = readFileSync(join(packages, file), 'utf8');
    const here = edits.filter((edit) => edit.file === file);
    return { file, original, planted: plant(original, id, here) };
  });
}
