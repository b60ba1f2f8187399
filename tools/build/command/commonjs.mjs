// Builds a CommonJS version of an entry point, for loaders that cannot `require` an ES module, such as Jest's. Run
// `node ../../tools/build/command/commonjs.mjs dist/index.js` in a compiled package to write dist/index.cjs and its
// types.
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, relative, resolve } from 'node:path';

import { build } from 'esbuild';

import { licencesOf } from './bundle.mjs';

const [entry] = process.argv.slice(2);
const { version, dependencies } = JSON.parse(readFileSync('package.json', 'utf8'));

const PREAMBLE = `'use strict';
const __url = require('node:url').pathToFileURL(__filename).href;
// Jest's fake timers hold back the global function, but not promises.
const queueMicrotask = (run) => void Promise.resolve().then(run);`;

// The declarations are re-exported, because with a copy, every class that has private members would become two
// incompatible types.
const TYPES = `// @ts-ignore TypeScript objects to requiring an ES module, but only its types are taken here.
export * from './${basename(entry)}';
`;

/** These have no CommonJS version, or load a package that has none: Hono, its extensions, and most of our own packages. */
const BUNDLED = /^(?:hono(?:\/|$)|@hono\/|@seaworthy\/(?!client$))/;

/** Keeps the other packages external. A bundled library's own dependencies are bundled too, since they are not ours. */
const externalPackages = {
  name: 'external-packages',
  setup(plugin) {
    plugin.onResolve({ filter: /^[@a-z]/ }, ({ path, kind, importer }) => {
      const isOfLibrary =
        relative('../..', importer).includes('node_modules') && !(path.split('/')[0] in dependencies);
      const isBundled = kind === 'entry-point' || BUNDLED.test(path) || isOfLibrary;
      return isBundled ? undefined : { path, external: true, sideEffects: false };
    });
  },
};

const options = {
  entryPoints: [entry],
  outfile: entry.replace(/\.js$/, '.cjs'),
  bundle: true,
  platform: 'node',
  format: 'cjs',
  target: 'node26',
  define: { SEAWORTHY_VERSION: JSON.stringify(version), 'import.meta.url': '__url' },
  plugins: [externalPackages],
  logLevel: 'warning',
};
const { metafile } = await build({ ...options, write: false, metafile: true });
const licences = licencesOf(Object.keys(metafile.inputs).map((file) => resolve(file))).replaceAll(
  '*/',
  '* /',
);
await build({ ...options, banner: { js: PREAMBLE }, footer: { js: licences && `/*!\n${licences}\n*/` } });
writeFileSync(entry.replace(/\.js$/, '.d.cts'), TYPES);
