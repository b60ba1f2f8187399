import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';

import { describe, expect, it, onTestFinished } from 'vitest';

import { analyzeRun } from '../../../seaworthy/system/analyze-run.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { TestClient } from '../../clients/client.ts';
import { performSteps } from '../../clients/stored-transaction.ts';
import { readHistoryFile } from '../../history/reader.ts';
import { Recorder } from '../../history/recorder.ts';
import { HistoryCheck } from '../../verdict/history-check.ts';
import type { Results } from '../../verdict/results.ts';
import { besideCheckers } from '../../workloads/beside-transactions.ts';
import { executeExperiment, type RunOutcome } from '../run-experiment.ts';
import type { Experiment } from '../setup/experiment.ts';
import { FakeClient, FakeCluster } from '../testing/fake-system.test.support.ts';

useVirtualTime();

/** Runs until 60 transactions have been made. `isShared` says whether all clients see the same store. */
async function run(isShared: boolean, changes: Partial<Experiment> = {}): Promise<RunOutcome> {
  const store = await mkdtemp(join(tmpdir(), 'seaworthy-store-'));
  const cluster = await FakeCluster.create();
  onTestFinished(async () => void (await Promise.all([cluster.remove(), rm(store, { recursive: true })])));
  const enough = new AbortController();
  let transactions = 0;
  const makeClient = (): TestClient => {
    const lists = isShared ? cluster.store : new Map<string, string>();
    const transact: TestClient['transact'] = async (transaction) => {
      await turn();
      if (++transactions === 60) enough.abort();
      const value = await performSteps(transaction, {
        get: (key) => lists.get(key),
        put: (key, text) => lists.set(key, text),
      });
      return { type: 'ok', value };
    };
    return Object.assign(new FakeClient(cluster), { transact });
  };
  return await executeExperiment(
    {
      name: 'beside',
      nodes: ['n1', 'n2', 'n3'],
      seed: 1,
      hasRaftLogs: false,

      workload: 'kv',
      extraWorkloads: ['list-append'],
      timeLimitSeconds: 150,
      concurrency: 2,
      ratePerSecond: 1e4,
      makeEnvironment: () => Promise.resolve(cluster),
      makeClient,
      ...changes,
    },
    { store, signal: enough.signal },
  );
}

function verdictsOf({ checks = [] }: Results): string[] {
  return checks.map(({ verdict }) => verdict);
}

describe('list-append beside kv', () => {
  it('is checked separately, and stays out of history.jsonl', async () => {
    const { results, folder } = await run(true);
    expect(verdictsOf(results)).toEqual(['valid', 'valid']);
    expect((await readHistoryFile(folder.file('history'))).filter(({ f }) => f === 'txn')).toEqual([]);
  });

  it('can make a run invalid, and analyzing the stored run gives the same result', async () => {
    const { results, folder } = await run(false);
    expect(results.verdict).toBe('invalid');
    expect(verdictsOf(results)).toEqual(['valid', 'invalid']);
    expect((await analyzeRun(folder)).results.reasons).toEqual(results.reasons);
  });

  it.each([
    [3, []],
    [500, [{ verdict: 'unknown' }]],
  ])('handles a history in which all %i transactions failed (reports: %j)', async (count, reports) => {
    const check = new HistoryCheck([], {}, besideCheckers(['list-append']));
    const recorder = new Recorder(null);
    recorder.subscribe((event) => check.observe(event));
    for (let element = 0; element < count; element++) {
      const value = [['append', 0, element]];
      recorder.invoke(0, { f: 'txn', key: '', value, workload: 'list-append', beside: true });
      recorder.complete(0, { type: 'fail' });
    }
    expect(await check.finish()).toMatchObject(reports);
  });

  it('is refused if the client or the main workload does not support the combination', async () => {
    const makeClient = (): TestClient => new FakeClient(undefined as never);
    await expect(run(true, { makeClient })).rejects.toThrow('needs a client with the method transact');
    await expect(run(true, { workload: 'list-append' })).rejects.toThrow('list-append beside kv or register');
  });
});
