import assert from 'node:assert/strict';

/**
 * One row for each API that has the operation. An API's function is called with its client and the server.
 * `check` says whether a result is right, for failures that are not errors.
 */
export function rows(operation, { per, check = () => true, ...byApi }) {
  return Object.entries(byApi).map(([api, call]) => ({
    name: `${api}: ${operation}`,
    per,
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
