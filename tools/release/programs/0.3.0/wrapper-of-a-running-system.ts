// An object and a class implement `RunningSystem`, which has neither `logs` nor `share`.
import assert from 'node:assert/strict';

import { startSystem, type RunningSystem } from '@seaworthy/chaos/runner';

import { system } from '../0.2.0/support/system.ts';

function wrap(inner: RunningSystem): RunningSystem {
  return {
    nodes: inner.nodes,
    node: (name) => inner.node(name),
    inject: (fault, target) => inner.inject(fault, target),
    heal: () => inner.heal(),
    stop: () => inner.stop(),
    [Symbol.asyncDispose]: () => inner.stop(),
  };
}

class Wrapper implements RunningSystem {
  readonly #inner: RunningSystem;

  constructor(inner: RunningSystem) {
    this.#inner = inner;
  }

  get nodes() {
    return this.#inner.nodes;
  }

  node = (name: string) => this.#inner.node(name);
  inject: RunningSystem['inject'] = (fault, target) => this.#inner.inject(fault, target);
  heal = () => this.#inner.heal();
  stop = () => this.#inner.stop();
  [Symbol.asyncDispose] = this.stop;
}

const running = wrap(new Wrapper(await startSystem({ system, env: 'proxies', nodes: 1 })));
assert.equal(running.node('n1').id, 'n1');
await running.stop();
