import { longTimeouts, vitestConfig } from '../.config/vitest.ts';

export default vitestConfig({
  include: ['*.test.ts', '*.test.mjs', 'bench/**/*.test.mjs'],
  ...longTimeouts,
});
