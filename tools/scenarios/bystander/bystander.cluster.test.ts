import { fileURLToPath } from 'node:url';

import { TestProcess } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

const MAIN = fileURLToPath(new URL('main.ts', import.meta.url));

it('bystander clients get their answers and keep their locks while each heavy load runs', async () => {
  const scenario = new TestProcess(process.execPath, ['--import', 'tsx', MAIN, '--short', '--skip-etcd']);
  onTestFinished(async () => void (await scenario.stop()));
  expect(await scenario.exited({ timeoutMs: 500_000 }), scenario.output).toBe(0);
  expect(scenario.lines.at(-1)).toBe('No call failed, and no lock was lost.');
});
