import { describe } from 'vitest';

import { testPrograms } from './released-programs.test.support.ts';

describe('the quick programs of earlier releases', () => testPrograms('quick'));
