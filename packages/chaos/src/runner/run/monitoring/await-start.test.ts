import { expect, it } from 'vitest';

import { ScriptedEnvironment } from '../../nemesis/testing/scripted-environment.test.support.ts';
import { quoteLog } from './await-start.ts';

it('quotes a failed start where the log file is written only at the end', async () => {
  const environment = Object.assign(new ScriptedEnvironment(), { readLog: async () => 'unknown flag\n' });
  expect(await quoteLog(environment, 'n1')).toBe('n1.log ends with:\n  unknown flag');
});
