// If the API is not restarted after the last fault of its database, the final reads run into the dead connections that
// this fault has left.
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Link, ProcessCount } from '../../environment/environment.ts';
import type { Json, Operation, Outcome } from '../../history/operation.ts';
import { addressOf, ScriptedEnvironment } from '../../nemesis/testing/scripted-environment.test.support.ts';
import type { TestDefinition } from '../../test-file/test-definition.ts';
import { toExperiment } from '../../test-file/to-experiment.ts';
import type { WorkloadDefinition } from '../../workloads/workload.ts';
import { executeExperiment } from '../run-experiment.ts';

useVirtualTime();

/**
 * Each API has its own connection pool for reads, and discards a dead connection only after a read has timed out on it.
 */
class Shop extends ScriptedEnvironment {
  readonly #apis: readonly string[];
  readonly #poolSize: number;
  readonly #dead = new Map<string, number>();
  readonly #orders: Json[] = [];

  constructor(apis: readonly string[], poolSize: number) {
    super();
    this.#apis = apis;
    this.#poolSize = poolSize;
    this.nodes = [
      ...apis.map((id) => ({ ...addressOf(id), role: 'api', ports: { http: 80 }, dependsOn: ['db'] })),
      { ...addressOf('db'), role: 'db', ports: { sql: 5432 }, hasClients: false },
    ];
    this.system = { ...this.system, hasStatus: false, leadership: 'none' };
    this.sends = ({ from, to }: Link) => [from, to].includes('db');
    this.unavailable.add('clock-wall');
  }

  async answer(api: string, { f, value = null }: Operation, signal: AbortSignal): Promise<Outcome> {
    if ([api, 'db'].some((node) => this.down.has(node) || this.paused.has(node)) || this.links.length > 0)
      return { type: 'fail', error: 'no connection' };
    if (f === 'order') {
      this.#orders.push(value);
      return { type: 'ok' };
    }
    const dead = this.#dead.get(api) ?? 0;
    if (dead === 0) return { type: 'ok', value: [...this.#orders] };
    this.#dead.set(api, dead - 1);
    await once(signal, 'abort');
    return { type: 'fail', error: 'timed out' };
  }

  listens = async (node: string): Promise<boolean> => !this.down.has(node);

  async processes(node: string): Promise<ProcessCount> {
    const count = Number(!this.down.has(node));
    return this.paused.has(node) ? { running: 0, stopped: count } : { running: count, stopped: 0 };
  }

  override async kill(node: string): Promise<void> {
    if (node === 'db') for (const api of this.#apis) this.#dead.set(api, this.#poolSize);
    else this.#dead.delete(node);
    await super.kill(node);
  }
}

const orders: WorkloadDefinition = {
  name: 'orders',
  done: 'acknowledged',
  generator: ({ unique }) => ({ f: 'order', value: unique() }),
  final: { f: 'read' },
  checker(operations) {
    const stored = new Set(
      operations.findLast(({ final, type }) => final && type === 'ok')?.result as Json[],
    );
    return operations
      .filter(({ f, type, value }) => f === 'order' && type === 'ok' && !stored.has(value))
      .map(({ value }) => `order ${Number(value)} is lost.`);
  },
};

it.each([
  [50, ['api']],
  [20, ['api1', 'api2']],
])('the final reads succeed despite %i dead connections in each of %j', async (poolSize, apis) => {
  const shop = new Shop(apis, poolSize);
  const store = await mkdtemp(join(tmpdir(), 'seaworthy-dead-connections-'));
  onTestFinished(() => rm(store, { recursive: true }));
  const test: TestDefinition = {
    compose: 'compose.yml',
    nodes: { api: apis, db: ['db'] },
    clientRoles: ['api'],
    client: ({ id }) => ({ invoke: (operation, signal) => shop.answer(id, operation, signal) }),
    workload: orders,
    rate: 5,
    nemesis: ['kill:db'],
  };
  const experiment = { ...toExperiment(test, 1), makeEnvironment: async () => shop };
  const { results, history } = await executeExperiment(experiment, { store });
  expect(results).toMatchObject({ verdict: 'valid', reasons: [] });
  expect(history.filter(({ f, type }) => f === 'read' && type === 'fail').length).toBeGreaterThanOrEqual(
    poolSize,
  );
});
