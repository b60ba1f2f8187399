import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { programArgs } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { HAS_SSHD, Machines } from '../../environment/ssh/machines.test.support.ts';

const RUNNER = programArgs(new URL('ssh-run.test.support.ts', import.meta.url));

describe.runIf(HAS_SSHD)('an upgrade over SSH', { timeout: 180_000 }, () => {
  let machines: Machines;
  beforeAll(async () => {
    machines = new Machines();
    await machines.start(2);
  });
  afterAll(() => machines.stop());

  async function run(...program: string[]): Promise<unknown> {
    const argv = [process.execPath, ...RUNNER, machines.config, machines.folder, ...program];
    return JSON.parse((await promisify(execFile)(...machines.enter('hub', argv))).stdout);
  }

  it('keeps the data, the version after a kill, and a clock that can be set', async () => {
    expect(await run()).toEqual({
      reasons: [],
      releases: [expect.stringMatching(/^old(,old)+,new$/), expect.stringMatching(/^old,new(,new)+$/)],
    });
  });

  it('is refused if a machine lacks the second program', async () => {
    await expect(run('/nowhere/server')).rejects.toThrow('the program /nowhere/server of the version new');
  });
});
