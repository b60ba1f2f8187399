import { describe } from 'vitest';

import { testPrograms } from './user-programs.test.support.ts';

describe('quick programs that use the runner', () => testPrograms('quick'));
