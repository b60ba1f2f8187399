import { describe } from 'vitest';

import { testShortCases } from './nightly-programs.test.support.ts';

describe.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1')('with Docker', () => testShortCases('docker'));
