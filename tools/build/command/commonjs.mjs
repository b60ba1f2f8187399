// Builds a CommonJS version of an entry point, for loaders that cannot `require` an ES module, such as Jest's. Run
// `node ../../tools/build/command/commonjs.mjs dist/index.js` in a compiled package to write dist/index.cjs and its
// types.
import { readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';

import { build } from 'esbuild';

const [entry] = process.argv.slice(2);
const { version } = JSON.parse(readFileSync('package.json', 'utf8'));

const PREAMBLE = `'use strict';
const __url = require('node:url').pathToFileURL(__filename).href;
// Jest's fake timers hold back the global function, but not promises.
const queueMicrotask = (run) => void Promise.resolve().then(run);`;

// The declarations are re-exported, because with a copy, every class that has private members would become two
// incompatible types.
const TYPES = `// @ts-ignore TypeScript objects to requiring an ES module, but only its types are taken here.
export * from './${basename(entry)}';
`;

/** Keeps all packages external, except for our own entry points that have no CommonJS version. */
const externalPackages = {
  name: 'external-packages',
  setup(plugin) {
    plugin.onResolve({ filter: /^[@a-z]/ }, ({ path, kind }) => {
      const isBundled = kind === 'entry-point' || /^@seaworthy\/(?!client$)/.test(path);
      return isBundled ? undefined : { path, external: true, sideEffects: false };
    });
  },
};

await build({
  entryPoints: [entry],
  outfile: entry.replace(/\.js$/, '.cjs'),
  bundle: true,
  platform: 'node',
  format: 'cjs',
  target: 'node26',
  banner: { js: PREAMBLE },
  define: { SEAWORTHY_VERSION: JSON.stringify(version), 'import.meta.url': '__url' },
  plugins: [externalPackages],
  logLevel: 'warning',
});
writeFileSync(entry.replace(/\.js$/, '.d.cts'), TYPES);
