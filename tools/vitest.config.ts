import { longTimeouts, vitestConfig } from '../.config/vitest.ts';

export default vitestConfig({
  include: ['**/*.test.{ts,mjs}'],
  exclude: ['**/node_modules/**', 'test-support/**', 'detection/**/*.detection.test.ts'],
  ...longTimeouts,
});
