import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { gen } from '../generators/gen.ts';
import { checkExperiment } from './check-experiment.ts';
import type { Experiment } from './experiment.ts';
import { FakeCluster } from './fake-system.test.support.ts';
import { executeExperiment } from './run-experiment.ts';

const BASE: Experiment = {
  ...{ name: 'own', nodes: ['n1', 'n2', 'n3'], seed: 1, hasRaftLogs: false, workload: 'set' },
  ...{ timeLimitSeconds: 0.1, quietMs: 0, concurrency: 2, ratePerSecond: 1e5 },
  makeEnvironment: () => Promise.reject(new Error('not reached')),
  client: () => ({ invoke: () => ({ type: 'ok' }) }),
};

it('a run whose generator ends early is conclusive', async () => {
  const store = await mkdtemp(join(tmpdir(), 'seaworthy-store-'));
  const cluster = await FakeCluster.create();
  onTestFinished(async () => void (await Promise.all([cluster.remove(), rm(store, { recursive: true })])));
  const workload = { name: 'short', generator: gen.limit(1, { f: 'lock' }), checker: () => [] };
  const makeEnvironment = (): Promise<FakeCluster> => Promise.resolve(cluster);
  const initial = { f: 'init' };
  const { results } = await executeExperiment(
    { ...BASE, makeEnvironment, workload: { ...workload, initial } },
    { store },
  );
  expect(results).toMatchObject({ verdict: 'valid', reasons: [] });
});

it.each<[object, RegExp]>([
  [{ client: undefined }, /exactly one of client and makeClient, found neither/],
  [{ makeClient: () => undefined }, /found both/],
  [{ client: undefined, makeClient: () => undefined }, /set needs the option client/],
  [{ workload: 'txn' }, /txn needs makeClient/],
  [{ workload: { name: 'own' } }, /workload\.generator/],
])('an experiment is refused if client and workload do not fit: %#', (change, message) => {
  expect(() => checkExperiment({ ...BASE, ...change })).toThrow(message);
});
