import type { Source } from '../mutants/sources.ts';
import type { Mark } from './find-marks.ts';
import type { Reach } from './reach.ts';

/** A branch is rare if fewer seeds reach it. */
export const RARE_SEEDS = 3;

interface Branch extends Mark {
  readonly seeds: number;
}

/** The statements and boundaries are marked only to choose the seeds for mutants. */
function branchesOf(marks: readonly Mark[], reach: Reach): readonly Branch[] {
  return marks
    .map((mark, number) => ({ ...mark, seeds: reach.count(number) }))
    .filter(({ kind }) => kind !== 'statement' && kind !== 'boundary');
}

/** One line for each branch that is rare or not reached, with its number of seeds. */
export function listRare(
  marks: readonly Mark[],
  reach: Reach,
  sources: readonly Source[],
): readonly string[] {
  const lines = new Map(sources.map(({ file, text }) => [file, text.split('\n')]));
  return branchesOf(marks, reach)
    .filter(({ seeds }) => seeds < RARE_SEEDS)
    .map(
      ({ seeds, file, line, kind }) =>
        `${seeds} ${file}:${line} ${kind}: ${lines.get(file)?.[line - 1]?.trim() ?? ''}`,
    );
}

/** One line for each folder. */
export function summarize(marks: readonly Mark[], reach: Reach): readonly string[] {
  const folders = new Map<string, Branch[]>();
  for (const branch of branchesOf(marks, reach)) {
    const folder = branch.file.slice(0, branch.file.lastIndexOf('/'));
    folders.set(folder, [...(folders.get(folder) ?? []), branch]);
  }
  return [...folders].map(([folder, branches]) => {
    const reached = branches.filter(({ seeds }) => seeds > 0);
    const rare = reached.filter(({ seeds }) => seeds < RARE_SEEDS);
    return `${folder.padEnd(24)} ${reached.length} of ${branches.length} branches, ${rare.length} of them in fewer than ${RARE_SEEDS} seeds`;
  });
}
