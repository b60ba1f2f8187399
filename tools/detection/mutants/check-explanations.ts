import { EXPLAINED, HARMLESS } from './explained.ts';
import { findMutants } from './find-mutants.ts';
import { shortName } from './mutant.ts';
import { PACKAGES, readSources } from './sources.ts';

/**
 * Returns a message for each explanation that is repeated or names no mutant. A change to the code around a mutant changes its
 * id, so that its explanation is reviewed. `packages` is the directory of all packages.
 */
export function checkExplanations(packages: string): string[] {
  const ids = [...EXPLAINED, ...HARMLESS].map(({ id }) => id);
  const files = new Set(ids.map((id) => id.split(':')[0]));
  const existing = PACKAGES.flatMap((each) => readSources(packages, each))
    .filter(({ file }) => files.has(shortName(file)))
    .flatMap(findMutants)
    .map(({ id }) => id);
  return [
    ...ids.filter((id, at) => ids.indexOf(id) < at).map((id) => `explained.ts lists ${id} twice`),
    ...ids
      .filter((id) => !existing.includes(id))
      .map((id) => `explained.ts lists ${id}, which no longer exists`),
  ];
}
