import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { startServer } from '@seaworthy/kv-server';
import { TRANSACTION_MODELS } from '@seaworthy/porcupine/internal';
import { freePorts, until } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { EtcdClient } from '../../runner/clients/etcd-client.ts';
import { gen } from '../../runner/generators/gen.ts';
import { Recorder } from '../../runner/history/recorder.ts';
import { judge } from '../../runner/run/load/run-workload.test.support.ts';
import { testClientConnector } from '../../runner/run/load/test-client.ts';
import { WorkloadRunner } from '../../runner/run/load/workload-runner.ts';
import { workloads } from '../../runner/workloads/workloads.ts';
import { SeaworthyClient } from './seaworthy-client.ts';

async function startOneServer(): Promise<string> {
  const dataDirectory = await mkdtemp(join(tmpdir(), 'seaworthy-'));
  const [peers = 0, clients = 0] = await freePorts(2);
  const listenPeers = { host: '127.0.0.1', port: peers };
  const server = await startServer({
    nodeId: 'n1',
    members: new Map([['n1', listenPeers]]),
    listenPeers,
    dataDirectory,
    listenClients: { host: '127.0.0.1', port: clients },
  });
  onTestFinished(async () => {
    await server.stop();
    await rm(dataDirectory, { recursive: true });
  });
  await until('a leader', () => server.status()?.role === 'leader');
  const url = `http://127.0.0.1:${clients}`;
  // A new leader refuses transactions until it has committed the cluster's feature level.
  const body = JSON.stringify({ then: [{ put: 'ready', value: '' }] });
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
  await until('a transaction to succeed', async () => (await fetch(`${url}/v1/txn`, request)).ok);
  return url;
}

it.each(TRANSACTION_MODELS)(
  'the workload %s is strictly serializable when all APIs use the same keys',
  async (model) => {
    const clientUrl = await startOneServer();
    const workload = workloads[model]({ keys: 3 });
    const recorder = new Recorder(null);
    let made = 0;
    const limited = { ...workload, generator: gen.limit(200, workload.generator) };
    const runner = new WorkloadRunner({
      groups: [{ workload: limited, processes: 6, ratePerSecond: 1e6 }],
      // Because of their routings, processes 0 and 2 use the library, and processes 1 and 3 use HTTP.
      connector: testClientConnector(() => (made++ < 4 ? new SeaworthyClient() : new EtcdClient()), 60_000),
      recorder,
      seed: 1,
    });
    onTestFinished(() => runner.close());
    await runner.open([{ id: 'n1', clientUrl }]);
    await runner.mainPhase({ stopGenerating: runner.misuse, abortPending: runner.misuse });
    expect(await runner.finalReads(runner.misuse)).toBe(0);
    runner.misuse.throwIfAborted();

    const { events } = recorder;
    expect(await judge(workload, events)).toMatchObject([{ verdict: 'valid' }]);
    const errors = new Set(events.flatMap((event) => ('error' in event ? event.error : [])));
    errors.delete('a key that was read has changed');
    expect([...errors]).toEqual([]);
    const committed = events.filter(({ type }) => type === 'ok');
    const formOf = (event: (typeof events)[number]): unknown =>
      Reflect.get(event, 'form') ?? (Number(event.process) < 4 ? 'http' : 'etcd');
    expect(new Set(committed.map(formOf))).toEqual(new Set(['plan', 'function', 'range', 'http', 'etcd']));
  },
);
