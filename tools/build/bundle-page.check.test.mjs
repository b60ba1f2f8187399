import { globSync } from 'node:fs';
import { join, relative } from 'node:path';

import { build } from 'esbuild';
import ts from 'typescript';
import { expect, it } from 'vitest';

const ROOT = join(import.meta.dirname, '..', '..');
const CONDITIONS = ['@seaworthy/source'];

// A page's tsconfig.json covers only its own folder. The modules that it shares with Node.js are compiled for Node.js.
it('the modules that the pages bundle use nothing newer than their browsers have', async () => {
  const pages = globSync('packages/*/src/**/page/main.ts', { cwd: ROOT });
  expect(pages).not.toEqual([]);
  const { metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: pages,
    outdir: 'unused',
    bundle: true,
    write: false,
    metafile: true,
    conditions: CONDITIONS,
    tsconfigRaw: {},
  });
  const shared = Object.keys(metafile.inputs)
    .filter((path) => !/\/page\/|node_modules|^packages\/(?:client|porcupine)\//.test(path))
    .map((path) => join(ROOT, path));
  const program = ts.createProgram(shared, {
    strict: true,
    noEmit: true,
    allowImportingTsExtensions: true,
    module: ts.ModuleKind.NodeNext,
    customConditions: CONDITIONS,
    target: ts.ScriptTarget.ES2023,
    lib: ['lib.es2023.d.ts', 'lib.dom.d.ts'],
    types: [],
  });
  const errors = shared.flatMap((path) =>
    program
      .getSemanticDiagnostics(program.getSourceFile(path))
      .map(
        ({ messageText }) => `${relative(ROOT, path)}: ${ts.flattenDiagnosticMessageText(messageText, '\n')}`,
      ),
  );
  expect(errors).toEqual([]);
});
