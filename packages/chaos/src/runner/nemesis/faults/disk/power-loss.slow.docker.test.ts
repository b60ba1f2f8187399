import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import { HttpClient } from '../../../../seaworthy/system/http-client.ts';
import { runExperiment } from '../../../../seaworthy/system/run-experiment.ts';
import { seaworthyServer } from '../../../../seaworthy/system/server.ts';
import { createDockerEnvironment } from '../../../environment/containers/docker/docker-environment.ts';
import { HAS_DISKS } from '../../../environment/controls/disk/has-disks.test.support.ts';
import { nemesis } from '../../make-nemesis.ts';

describe.runIf(HAS_DISKS && process.env['SEAWORTHY_TEST_DOCKER'] === '1')(
  'a power loss on all containers',
  () => {
    it.each([
      ['group', 'valid'],
      ['none', 'invalid'],
    ])('with --sync %s is %s', { timeout: 600_000 }, async (sync, verdict) => {
      const store = await mkdtemp(join(tmpdir(), 'seaworthy-power-'));
      onTestFinished(() => rm(store, { recursive: true }));
      const system = seaworthyServer({ flags: ['--sync', sync] });
      const { results } = await runExperiment(
        {
          name: 'power',
          nodes: ['n1', 'n2', 'n3'],
          workload: 'kv',
          seed: 1,
          // The run is this long because it is `unknown` unless a delete succeeds. The nodes are down for half of the
          // run, and only one operation in twenty is a delete.
          timeLimitSeconds: 16,
          concurrency: 9,
          ratePerSecond: 200,
          minOperations: 1,
          makeEnvironment: (options) => createDockerEnvironment({ ...options, system }),
          makeClient: () => new HttpClient(),
          nemesis: nemesis({ faults: ['power-loss-all'] }),
        },
        { store },
      );
      expect(results.faults.installed).toBeGreaterThan(0);
      for (const f of ['append', 'delete'])
        expect(results.operations.byFunction[f]?.ok, f).toBeGreaterThan(0);
      expect(results.verdict, results.reasons.join('\n')).toBe(verdict);
    });
  },
);
