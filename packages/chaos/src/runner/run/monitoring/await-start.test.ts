import { expect, it } from 'vitest';

import { ScriptedEnvironment } from '../../nemesis/testing/scripted-environment.test.support.ts';
import { quoteLog } from './await-start.ts';

it('the log of a failed start is quoted even if the environment writes log files only when it stops', async () => {
  const environment = Object.assign(new ScriptedEnvironment(), { readLog: async () => 'unknown flag\n' });
  expect(await quoteLog(environment, 'n1')).toBe('n1.log ends with:\n  unknown flag');
});
