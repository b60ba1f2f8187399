// Measures the size that the whole client library adds to a web page when esbuild bundles it.
// npx nx run tools:bench bundle
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, gzipSync } from 'node:zlib';

import { build } from 'esbuild';

const { outputFiles } = await build({
  stdin: {
    contents: "export * from '@seaworthy/client';",
    resolveDir: fileURLToPath(new URL('../..', import.meta.url)),
  },
  bundle: true,
  minify: true,
  format: 'esm',
  platform: 'browser',
  write: false,
});
const [{ contents }] = outputFiles;
const kB = ({ length }) => `${(length / 1000).toFixed(1)} kB`;
console.log(
  `minified ${kB(contents)}, gzip ${kB(gzipSync(contents, { level: 9 }))}, Brotli ${kB(brotliCompressSync(contents))}`,
);
