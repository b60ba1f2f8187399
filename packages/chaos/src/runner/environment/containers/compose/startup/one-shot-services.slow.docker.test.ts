import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished } from 'vitest';

import { defineSystem } from '../../../define-system.ts';
import type { Environment } from '../../../environment.ts';
import { runIn } from '../../../shell.ts';
import { createComposeEnvironment } from '../compose-environment.ts';
import { leftoversOf } from '../etcd-image.test.support.ts';
import { helperImage } from '../helper-image.ts';
import { escapeDollars } from '../model/compose-model.ts';

const listenOn = (port: number): string[] => [
  'perl',
  '-MIO::Socket::INET',
  '-e',
  escapeDollars(`$s = IO::Socket::INET->new(LocalPort => ${port}, Listen => 5); 1 while $s->accept`),
];

/** Nodes `a` and `b` listen on different ports. Each of the other services runs its entry point. */
async function create(others: Record<string, string[]>, fields = {}): Promise<Environment> {
  const directory = mkdtempSync(join(tmpdir(), 'seaworthy-one-shot-'));
  const [image, runId] = [await helperImage(), randomBytes(4).toString('hex')];
  const services = {
    a: { image, entrypoint: listenOn(7000), expose: [7000] },
    b: { image, entrypoint: listenOn(7001), expose: [7001] },
    ...Object.fromEntries(
      Object.entries(others).map(([name, entrypoint]) => [name, { image, entrypoint, ...fields }]),
    ),
  };
  const compose = join(directory, 'compose.yml');
  writeFileSync(compose, JSON.stringify({ services }));
  const system = defineSystem({ name: 'two-ports', ports: {}, leadership: 'fixed' });
  const environment = await createComposeEnvironment({
    compose,
    runId,
    directory,
    system,
    nodes: ['a', 'b'],
  });
  onTestFinished(async () => {
    await environment.stop();
    rmSync(directory, { recursive: true });
    expect(await leftoversOf(runId)).toBe('');
  });
  return environment;
}

describe.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1')(
  'services that are not nodes (SEAWORTHY_TEST_DOCKER=1)',
  () => {
    it('are awaited during the start, even if they are configured like daemons', async () => {
      const environment = await create(
        {
          former: ['sh', '-c', 'sleep 8; echo formed'],
          'init-and-stay': ['sh', '-c', '(sleep 11; echo formed) & sleep infinity'],
          'setup-console': listenOn(7002),
        },
        { restart: 'always', expose: [7002], healthcheck: { test: ['CMD', 'true'], interval: '1s' } },
      );
      await environment.start();
      await environment.stop();
      for (const service of ['former', 'init-and-stay'])
        expect(readFileSync(environment.logFile(service), 'utf8')).toContain('formed');
    });

    it('make the start fail if they fail', async () => {
      const environment = await create({ former: ['sh', '-c', 'sleep 4; echo no quorum; exit 3'] });
      await expect(environment.start()).rejects.toThrow(/former exited with code 3.*\n.*no quorum/);
    });

    it('are not awaited if they look like workers, but their exits are reported', async () => {
      const environment = await create({
        'invoice-creator': ['perl', '-e', 'sleep 1 until -e "/end"; exit 7'],
      });
      const exits: unknown[] = [];
      environment.watchExits?.((exit) => exits.push(exit));
      await environment.start();
      expect(environment.caveats?.[0]?.text).toContain('looks like a worker');
      await runIn(environment.serviceShell?.('invoice-creator', {}) ?? expect.unreachable(), [
        'touch',
        '/end',
      ]);
      await until('the exit', () => exits.length > 0);
      expect(exits).toMatchObject([{ node: 'invoice-creator', exitCode: 7, isOfOtherService: true }]);
    });
  },
);
