import { randomUUID } from 'node:crypto';
import { readFile, rm } from 'node:fs/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';

import { build, type Plugin } from 'esbuild';

/** The runner reads files beside its sources, so each module keeps its own URL. */
const ownUrls: Plugin = {
  name: 'own-urls',
  setup: (bundler) =>
    bundler.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const source = await readFile(path, 'utf8');
      return {
        contents: source.replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path))),
        loader: 'ts',
      };
    }),
};

/**
 * Bundles the program `entry` from this folder into one JavaScript file, and passes its path to `use`. The bundle
 * starts and runs faster than the sources.
 */
export async function withBundle<Result>(
  entry: string,
  use: (program: string) => Promise<Result>,
): Promise<Result> {
  // The bundle is written to `node_modules` of the chaos package, so that it can resolve the packages that it imports.
  const outfile = fileURLToPath(
    new URL(`../../../../packages/chaos/node_modules/.matrix-${randomUUID()}.mjs`, import.meta.url),
  );
  await build({
    entryPoints: [fileURLToPath(new URL(entry, import.meta.url))],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    plugins: [ownUrls],
    logLevel: 'error',
  });
  try {
    return await use(outfile);
  } finally {
    await rm(outfile, { force: true });
  }
}
