// Uses each library as the tutorials do. Each function imports its library only when it is called, since an import may
// change the process too.
import assert from 'node:assert/strict';

const LONG = { timeoutMs: 120_000 };

class Counter {
  total = 0;
  apply(amount) {
    // No use case takes this branch, and the coverage report must show it as not covered.
    if (amount < 0) return 'negative';
    return (this.total += amount);
  }
  snapshot() {
    return this.total;
  }
  restore(total) {
    this.total = total;
  }
}

/** This also exercises `core`, `storage-fs` and `transport-ws`, on which the replica library is built. */
export async function replica([port]) {
  const { startReplica } = await import('@seaworthy/replica');
  for (const total of [1, 2]) {
    const member = await startReplica({
      id: 'a',
      cluster: { a: `127.0.0.1:${port}` },
      dataDirectory: 'data',
      stateMachine: new Counter(),
    });
    assert.equal(await member.propose(1, LONG), total);
    await member.stop();
  }
}

export async function store() {
  const [{ startServer }, { connect }] = await Promise.all([
    import('@seaworthy/kv-server'),
    import('@seaworthy/client'),
  ]);
  const server = await startServer({ nodeId: 'n1', dataDirectory: 'data' });
  await server.ready();
  const kv = await connect({ endpoints: server.clientUrl });
  await kv.put('total', String(new Counter().apply(1)), LONG);
  assert.equal((await kv.get('total', LONG)).text, '1');
  await kv.close();
  await server.stop();
}

export async function porcupine() {
  const { checkHistory, kv, readHistory } = await import('@seaworthy/porcupine');
  const put = { process: 1, f: 'put', key: 'k', value: new Counter().apply(1) };
  const history = readHistory(
    ['invoke', 'ok'].map((type) => ({ ...put, type })),
    kv,
  );
  assert.equal(checkHistory(history, kv).verdict, 'valid');
}

export async function simulator() {
  const { simulate } = await import('@seaworthy/chaos/simulator');
  await simulate({
    stateMachine: () => new Counter(),
    seeds: [1],
    workload: (client) => client.replica().propose(1),
  });
}

export async function runner() {
  const { defineTest, startSystem } = await import('@seaworthy/chaos/runner');
  const server =
    "require('node:http').createServer((_, response) => response.end('1')).listen(process.argv[2], process.argv[1])";
  const system = {
    name: 'one',
    ports: { http: 8080 },
    command: ({ host, ports }) => [process.execPath, '-e', server, host, ports.http],
  };
  const placement = { system, env: 'proxies', nodes: 1 };
  await defineTest({
    ...placement,
    client: ({ url }) => ({
      invoke: async (_, signal) => ({
        type: 'ok',
        value: new Counter().apply(await (await fetch(url, { signal })).json()),
      }),
    }),
    workload: { name: 'reads', done: 'acknowledged', generator: { f: 'read' }, checker: () => [] },
    nemesis: [],
    timeLimit: 1,
    minOperations: 1,
    operationTimeoutMs: LONG.timeoutMs,
  }).verify({ store: 'store' });
  const running = await startSystem(placement);
  await running.inject('pause', 'n1');
  await running.stop();
}
