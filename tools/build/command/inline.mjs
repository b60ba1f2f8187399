// Replaces a compiled module that re-exports parts of a library with a bundle of just those parts, so that importing it
// loads one file. Run `node ../../tools/build/command/inline.mjs src/MODULE.ts` in a compiled package.
import { join } from 'node:path';

import { build } from 'esbuild';

import { licencesOf } from './bundle.mjs';

const [source] = process.argv.slice(2);
const options = {
  entryPoints: [source],
  outfile: source.replace(/^src(.*)\.ts$/, 'dist$1.js'),
  bundle: true,
  platform: 'node',
  format: 'esm',
  // Unused parts can be left out only of a library's ES modules.
  mainFields: ['module', 'main'],
  target: 'es2022',
  logLevel: 'warning',
};
const { metafile } = await build({ ...options, write: false, metafile: true });
const licences = licencesOf(Object.keys(metafile.inputs).map((file) => join(process.cwd(), file)));
await build({ ...options, banner: { js: `/*!\n${licences}\n*/` } });
