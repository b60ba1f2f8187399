import { fileURLToPath } from 'node:url';

import { defineConfig, type ViteUserConfig } from 'vitest/config';

type TestConfig = NonNullable<ViteUserConfig['test']>;

/** Tests read the sources of sibling packages, so no build is needed to run them. */
const conditions = ['@seaworthy/source', 'node'];

/** Gives `fast-check` the same seed in every run. */
export const alias = [
  { find: /^fast-check$/, replacement: fileURLToPath(new URL('./seeded-fast-check.ts', import.meta.url)) },
];

export const setupFiles = ['./equal-bytes.ts', './leak-check.ts', './without-npm.ts'].map((file) =>
  fileURLToPath(new URL(file, import.meta.url)),
);

/**
 * The timeout for a test that hangs. It is longer than the deadline of `until`, because `until` gives a more useful
 * error message. It also leaves enough time on a busy machine for a test that normally takes 25 seconds. A longer test
 * sets its own timeout.
 */
export const timeouts: TestConfig = { testTimeout: 180_000, hookTimeout: 180_000 };

/** For the second tier, whose tests are whole chaos runs, builds and installations. */
export const longTimeouts: TestConfig = { testTimeout: 600_000, hookTimeout: 600_000 };

/** The tests of one package, run from the sources; `test` adds to the settings. The tiers are in `vitest.tiers.config.ts`. */
export function vitestConfig(test: TestConfig = {}): ViteUserConfig {
  return defineConfig({
    resolve: { conditions, alias },
    ssr: { resolve: { conditions } },
    test: { include: ['{src,selftest}/**/*.test.ts'], setupFiles, ...timeouts, ...test },
  });
}
