import { fileURLToPath } from 'node:url';

import { defineConfig, type ViteUserConfig } from 'vitest/config';

/** Tests read the sources of sibling packages, so no build is needed to run them. */
const conditions = ['@seaworthy/source', 'node'];
const seeded = fileURLToPath(new URL('./seeded-fast-check.ts', import.meta.url));

/** The settings all packages share; `test` adds to them. */
export function vitestConfig(test: NonNullable<ViteUserConfig['test']> = {}): ViteUserConfig {
  return defineConfig({
    resolve: { conditions, alias: [{ find: /^fast-check$/, replacement: seeded }] },
    ssr: { resolve: { conditions } },
    test: {
      include: ['{src,selftest}/**/*.test.ts'],
      // Ends what hangs, never what is slow: beside sixteen busy processes some tests take minutes.
      testTimeout: 1_200_000,
      hookTimeout: 1_200_000,
      ...test,
    },
  });
}
