import { fileURLToPath } from 'node:url';

/** Set by `npm test` and `npm run test:all`, which build first. */
export const IS_BUILT = process.env['SEAWORTHY_TEST_COMPILED'] === '1';

/** The flags with which a child Node process loads the packages as this test does: compiled, or from the sources. */
export const NODE_FLAGS: readonly string[] = IS_BUILT
  ? []
  : ['--conditions', '@seaworthy/source', '--import', import.meta.resolve('tsx')];

/** The module that a process with {@link NODE_FLAGS} loads for a TypeScript file below a package's `src/`. */
export function moduleOf(source: URL): URL {
  return IS_BUILT ? new URL(source.href.replace(/^(.*)\/src\/(.+)\.ts$/, '$1/dist/$2.js')) : source;
}

/** The arguments of `node` that run a TypeScript file. A compiled program starts several times faster than one under tsx. */
export function programArgs(source: URL): string[] {
  return [...NODE_FLAGS, fileURLToPath(moduleOf(source))];
}

const PACKAGE_OF = { seaworthy: 'client', 'seaworthy-server': 'kv-server' };

/**
 * The arguments of `node` that run a command of the store. After a build, this is the bundle that users run, which
 * starts even faster than the compiled modules.
 */
export function commandArgs(name: keyof typeof PACKAGE_OF): string[] {
  const folder = new URL(`../../../packages/${PACKAGE_OF[name]}/`, import.meta.url);
  return IS_BUILT
    ? [fileURLToPath(new URL(`bin/${name}.js`, folder))]
    : programArgs(new URL('src/cli.ts', folder));
}
