import assert from 'node:assert/strict';

/**
 * Creates one benchmark row for each API that has the operation. Each API's function is called with that API's client
 * and the server. `check` says whether a result is correct, and so catches failures that throw no error. `before`
 * restores what a run consumes, and is not measured.
 *
 * If etcd's API has the operation, each row gets that API's function as `onEtcd`, to be compared with etcd itself,
 * unless `suitsEtcd` is false.
 */
export function rows(operation, { per, maxRatio, before, suitsEtcd = true, check = () => true, ...byApi }) {
  const runOf = (api) => async (server) => {
    // A row of etcd's API sends only that API's requests, so that Seaworthy and etcd get the same ones.
    const target = api === 'etcd' ? { ...server, native: server.grpcStore } : server;
    assert.ok(check(await byApi[api](server[api], target), server), 'unexpected result');
  };
  const onEtcd = suitsEtcd && byApi.etcd ? runOf('etcd') : undefined;
  const shared = { operation, per, maxRatio, before, onEtcd, isSerial: per !== undefined };
  return Object.keys(byApi).map((api) => ({ ...shared, name: `${api}: ${operation}`, run: runOf(api) }));
}

/** The same rows under other conditions. */
export function variant(base, condition, adapt = (server) => server) {
  const adapted = (run) => run && ((server) => run(adapt(server)));
  return base.map((row) => ({
    ...row,
    name: `${row.name} ${condition}`,
    operation: `${row.operation} ${condition}`,
    run: adapted(row.run),
    onEtcd: adapted(row.onEtcd),
  }));
}

/** Marks rows whose runs would disturb each other, so that only one is in flight at a time. */
export function serial(base) {
  return base.map((row) => ({ ...row, isSerial: true }));
}
