import { defineConfig } from 'vitest/config';

/** Tests all packages in one run, so that `npm run coverage` reports a single coverage figure. */
export default defineConfig({
  test: {
    projects: ['packages/*'],
    coverage: {
      provider: 'v8',
      include: ['packages/*/src/**/*.ts'],
      exclude: ['**/*.test.ts', '**/*.test.support.ts', '**/*.generated.ts', '**/page/**'],
      reporter: ['text-summary', 'json-summary'],
    },
  },
});
