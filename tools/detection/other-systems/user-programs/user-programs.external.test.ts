import { describe } from 'vitest';

import { testPrograms } from './user-programs.test.support.ts';

describe('slow programs that use the runner', () => testPrograms('slow'));
