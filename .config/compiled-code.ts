import { existsSync } from 'node:fs';

import type { Plugin } from 'vitest/config';

const SOURCE = /^(.*\/(?:packages\/[^/]+|tools\/test-support))\/src\/(.+)\.ts$/;
const COMPILED = /\/(?:packages\/[^/]+|tools\/test-support)\/dist\//;

/**
 * Makes a test's import of `src/x.ts` load `dist/x.js`, and leaves the loading to Node.
 *
 * Vitest transforms what it loads itself, and turns every use of an imported name into a call of a getter, which slows down code
 * that computes. Tests, their support files and the browser code that tsc does not emit are loaded from the sources.
 */
export function compiledCode(): Plugin {
  return {
    name: 'seaworthy:compiled-code',
    enforce: 'pre',
    config: () => ({
      // The variable tells `programArgs` of the test support to start compiled programs, too.
      test: { server: { deps: { external: [COMPILED] } }, env: { SEAWORTHY_TEST_COMPILED: '1' } },
    }),
    async resolveId(id, importer) {
      if (!id.startsWith('.') || id.includes('.test.')) return null;
      const resolved = await this.resolve(id, importer);
      if (resolved === null) return null;
      const compiled = resolved.id.replace(SOURCE, '$1/dist/$2.js');
      return existsSync(compiled) ? compiled : resolved;
    },
  };
}
