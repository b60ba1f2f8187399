import { vitestConfig } from '../../.config/vitest.ts';

export default vitestConfig({ include: ['{src,examples}/**/*.test.ts'] });
