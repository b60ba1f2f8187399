// A program implements `logs` and `share` of `RunningSystem`, and calls them without a check.
import assert from 'node:assert/strict';

import { startSystem, type RunningSystem } from '@seaworthy/chaos/runner';

import { system } from '../0.2.0/support/system.ts';

function wrap(inner: RunningSystem): RunningSystem {
  return {
    nodes: inner.nodes,
    node: (name) => inner.node(name),
    inject: (fault, target) => inner.inject(fault, target),
    heal: () => inner.heal(),
    logs: (name) => inner.logs(name),
    share: () => inner.share(),
    stop: () => inner.stop(),
    [Symbol.asyncDispose]: () => inner.stop(),
  };
}

const running = wrap(await startSystem({ system, env: 'proxies', nodes: 1 }));
assert.ok((await running.logs('n1')).split('\n').every((line) => !line.includes('Error')));
assert.match(await running.share(), /^seaworthy:/);
await running.stop();
