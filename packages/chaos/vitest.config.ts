import { vitestConfig } from '../../.config/vitest.ts';

export default vitestConfig({
  exclude: ['**/node_modules/**', 'src/**/*.{detection,examples}.test.ts'],
});
