import { testShortCases } from './nightly-programs.test.support.ts';

testShortCases('package');
