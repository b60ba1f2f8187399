import assert from 'node:assert/strict';

/**
 * Creates one benchmark row for each API that has the operation. Each API's function is called with that API's client
 * and the server. `check` says whether a result is correct, and so catches failures that throw no error.
 */
export function rows(operation, { per, maxRatio, check = () => true, ...byApi }) {
  return Object.entries(byApi).map(([api, call]) => ({
    name: `${api}: ${operation}`,
    per,
    maxRatio,
    run: async (server) => assert.ok(check(await call(server[api], server), server), 'unexpected result'),
  }));
}

/** The same rows under other conditions. */
export function variant(base, condition, adapt = (server) => server) {
  return base.map((row) => ({
    ...row,
    name: `${row.name} ${condition}`,
    run: (server) => row.run(adapt(server)),
  }));
}
