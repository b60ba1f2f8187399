import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import ts from 'typescript';
import { expect, it } from 'vitest';

import { PLANTED_BUGS } from '../bugs/catalog.ts';
import { MUTANTS } from '../scripted/mutants.ts';
import { plant, type Bug } from './bug.ts';

const PACKAGES = fileURLToPath(new URL('../../../../packages/', import.meta.url));
/** The compiler's codes for a variable, a property or an export that does not exist. */
const UNKNOWN_NAME = new Set([2304, 2305, 2339, 2551, 2552, 2662, 2663, 2724, 18004]);

interface PlantedFile {
  readonly text: string;
  /**
   * Whether the bug is responsible for a name. That is the case if its edits of this file use the name, and its edits
   * of other files do not add the name.
   */
  readonly uses: (name: string) => boolean;
}

/**
 * Returns each changed file under a new name in the folder of its original, so that one TypeScript program can hold all
 * bugs.
 */
function plantAll(bugs: readonly Bug[]): Map<string, PlantedFile> {
  const planted = new Map<string, PlantedFile>();
  for (const { id, edits } of bugs) {
    for (const file of new Set(edits.map((edit) => edit.file))) {
      const path = join(PACKAGES, file);
      const here = edits.filter((edit) => edit.file === file);
      planted.set(path.replace(/\.ts$/, `.${id}.ts`), {
        text: plant(readFileSync(path, 'utf8'), id, here),
        uses: (name) => {
          const users = edits.filter(({ replace }) => replace.includes(name));
          return users.length > 0 && users.every((edit) => edit.file === file);
        },
      });
    }
  }
  return planted;
}

function unknownNames(planted: ReadonlyMap<string, PlantedFile>): string[] {
  const options: ts.CompilerOptions = {
    target: ts.ScriptTarget.ESNext,
    module: ts.ModuleKind.NodeNext,
    customConditions: ['@seaworthy/source'],
    types: ['node'],
    strict: true,
  };
  const host = ts.createCompilerHost(options);
  host.readFile = (path) => planted.get(path)?.text ?? ts.sys.readFile(path);
  const program = ts.createProgram([...planted.keys()], options, host);
  return [...planted].flatMap(([path, { text, uses }]) =>
    program
      .getSemanticDiagnostics(program.getSourceFile(path))
      .filter(({ code }) => UNKNOWN_NAME.has(code))
      .map(({ start = 0, length = 0 }) => text.slice(start, start + length))
      .filter(uses)
      .map((name) => `${path}: ${name}`),
  );
}

// After a rename, a bug that still uses the old name would throw an error. It would then count as caught without having
// tested anything.
it('no planted bug uses a name that does not exist', () => {
  expect(unknownNames(plantAll([...PLANTED_BUGS, ...Object.values(MUTANTS)]))).toEqual([]);
});

it('the check for unknown names reports a bug that calls a missing function', () => {
  const edits = [
    { file: 'client/src/util/slab.ts', find: 'export class', replace: 'renamedAway();\nexport class' },
  ];
  const found = unknownNames(plantAll([{ id: 'stale', what: 'calls a renamed function', edits }]));
  expect(found).toEqual([expect.stringMatching(/slab\.stale\.ts: renamedAway$/)]);
});
