import { describe, expect, it } from 'vitest';

import { startRunner } from './start-runner.test.support.ts';

describe.runIf(process.platform === 'linux')('the watchdog', () => {
  it.each([
    ['the runner', 1],
    ['its process group', -1],
  ])('leaves no process and no temporary folder after SIGKILL of %s', async (_, sign) => {
    const runner = await startRunner('local');
    expect(runner.folders()).toEqual(expect.arrayContaining(['data', 'scratch']));
    process.kill(sign * runner.pid, 'SIGKILL');
    await runner.ended();
    expect(runner.folders()).toEqual(['kept', 'logs']);
  });
});
