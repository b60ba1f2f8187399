import { describe } from 'vitest';

import { testPrograms } from './released-programs.test.support.ts';

describe('the slow programs of earlier releases', () => testPrograms('slow'));
