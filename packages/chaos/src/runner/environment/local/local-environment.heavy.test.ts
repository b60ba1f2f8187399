import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { afterAll, describe, expect, it } from 'vitest';

import type { Environment } from '../environment.ts';
import { environmentContract } from '../testing/environment-contract.test.support.ts';
import { standIn } from '../testing/stand-in.test.support.ts';
import { createLocalEnvironment } from './local-environment.ts';

describe('the local environment', () => {
  let directory: string;
  let environment: Environment;

  afterAll(() => rm(directory, { recursive: true }));

  environmentContract(async () => {
    directory = await mkdtemp(join(tmpdir(), 'seaworthy-local-'));
    environment = await createLocalEnvironment({
      system: standIn(),
      nodes: ['n1', 'n2', 'n3'],
      runId: 'test',
      directory,
    });
    return environment;
  });

  it('keeps the log of a node through a restart', async () => {
    await environment.kill('n1');
    await environment.restart('n1');
    const log = await until('the second start of n1', () => readFile(environment.logFile('n1'), 'utf8'), {
      accept: (text) => text.includes('2. time\n'),
    });
    expect(log).toMatch(/1\. time\n.*2\. time\n/);
  });

  it('says which faults are unavailable for a program that does not run on Node.js', async () => {
    const native = { ...standIn(), runtime: 'native' } as const;
    const options = { system: native, nodes: ['n1'], runId: 'test', directory };
    const bare = await createLocalEnvironment(options);
    expect(bare.capability('clock-wall')).toMatchObject({ available: false });
    expect(bare.capability('kill')).toEqual({ available: true });
    await bare.stop();
  });

  it('reports a program that is not installed', async () => {
    const missing = { ...standIn(), command: () => ({ argv: ['/nowhere/at-all'] }) };
    const options = { system: missing, nodes: ['n1'], runId: 'test', directory };
    const broken = await createLocalEnvironment(options);
    await expect(broken.start()).rejects.toMatchObject({ code: 'environment_failed' });
    await broken.stop();
  });
});
