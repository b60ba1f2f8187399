import { createClient, isSeaworthyError } from '@seaworthy/client';
import { SeededRandom } from '@seaworthy/core/testing';

import { ClientLink } from '../../../simulator/engine/world/client-link.ts';
import type { FaultInjector } from '../../../simulator/engine/world/fault-injector.ts';
import { converge } from '../../../simulator/engine/world/finish.ts';
import { ComputerClock, ProcessClock } from '../../../simulator/engine/world/node-clock.ts';
import type { SimulatedLoad } from '../../../simulator/engine/world/play.ts';
import { simulatedAgent } from '../clients/simulated-agent.ts';
import { retryUntilSuccess } from '../features/accounts.ts';
import { attempt, Host } from '../features/host.ts';
import type { SlowClients } from '../plan.ts';
import { CLIENT_PORT } from '../store-program.ts';
import type { StoreWorld } from '../store-world.ts';
import { OrphanCheck } from './orphan-check.ts';
import { Outages } from './outages.ts';
import type { SlowClient } from './slow-client.ts';
import {
  callBoundMs,
  latencyBoundMs,
  LONG_KEY,
  transferByWatch,
  transferWithLateWrites,
  transferWithLease,
  WATCHED_KEY,
} from './transfers.ts';
import { contend, readQueue } from './waiters.ts';

const OBSERVE_EVERY_MS = 1_000;
/** After an outage ends, a client may need this long to finish a backoff, or an attempt that is bound to fail. */
const RETRY_MS = 5_000;
/** An upper bound on the size of the requests with which one waiter joins and leaves the queue. */
const WAITER_BYTES = 1_000;
const FINISH_MS = 60_000;

/** The clients and checks of a plan with {@link SlowClients}. */
export class SlowClientsRun implements SimulatedLoad {
  readonly #world: StoreWorld;
  readonly #settings: SlowClients;
  readonly #outages: Outages;
  readonly #orphans: OrphanCheck;
  readonly #hosts: Host[] = [];
  readonly #working = new Set<string>();

  constructor(world: StoreWorld, settings: SlowClients) {
    this.#world = world;
    this.#settings = settings;
    this.#outages = new Outages(world.plan);
    const backlogMs = Math.ceil((settings.waiters * WAITER_BYTES * 8_000) / settings.bitsPerSecond);
    this.#orphans = new OrphanCheck(RETRY_MS + latencyBoundMs(settings) + backlogMs, this.#outages);
  }

  start(): void {
    this.#spawn('the observer', 'fast', async (observer) => {
      const { client, host, settings } = observer;
      // Ranges and leases need a feature level that a new cluster reaches only after its first election.
      await retryUntilSuccess(host, () => readQueue(client));
      const value = new Uint8Array(settings.valueBytes);
      await retryUntilSuccess(host, () => client.put(LONG_KEY, value));
      const { revision } = await retryUntilSuccess(host, () => client.put(WATCHED_KEY, value));
      this.#spawn('the watcher', 'slow', (slow) => transferByWatch(slow, revision));
      this.#spawn('the lease holder', 'slow', transferWithLease);
      this.#spawn('the reader', 'slow', transferWithLateWrites);
      for (const name of ['contender 1', 'contender 2'])
        this.#spawn(name, 'slow', (slow) => contend(slow, this.#orphans));
      await this.#observeQueue(observer);
    });
  }

  async finish(faults: FaultInjector): Promise<void> {
    const world = this.#world;
    faults.healAll();
    const healedMs = Math.max(world.scheduler.nowMs, this.#outages.endMs);
    const endMs = healedMs + 2 * callBoundMs(this.#settings) + FINISH_MS;
    if (await world.run(endMs, () => this.#working.size === 0)) await converge(world, () => null);
    else world.violate('liveness', `${[...this.#working].join(', ')} did not finish after healing`);
  }

  judge(): string | null {
    return this.#world.exercised.operations === 0 ? 'no operation succeeded' : null;
  }

  close(): void {
    for (const host of this.#hosts) host.close();
  }

  /** Ends when all other clients have finished and the queue is empty. */
  async #observeQueue({ client, host, run }: SlowClient): Promise<void> {
    for (;;) {
      await host.wait(OBSERVE_EVERY_MS);
      const queue = await attempt(readQueue(client));
      if (isSeaworthyError(queue)) continue;
      const orphan = this.#orphans.observe(queue, host.nowMs);
      if (orphan !== null) run.violate('no-orphaned-lock', orphan);
      if (queue.length === 0 && this.#working.size === 1) return;
    }
  }

  /** Runs `work` with a new client, which stays open afterwards so that it can clean up. */
  #spawn(name: string, link: 'fast' | 'slow', work: (slow: SlowClient) => Promise<void>): void {
    const [world, settings] = [this.#world, this.#settings];
    const { scheduler, nodes, plan } = world;
    const loop = world.clientLoop();
    if (link === 'slow') world.connections?.route(loop, new ClientLink(scheduler, settings));
    const clock = new ProcessClock(new ComputerClock(scheduler, 0), loop);
    const random = new SeededRandom(world.random.uint32());
    const host = new Host(world, { clock, nowMs: () => scheduler.nowMs, random, agent: simulatedAgent() });
    const client = createClient({
      endpoints: nodes.slice(0, plan.size).map((node) => `http://${node.host}:${CLIENT_PORT}`),
      clock,
      random: new SeededRandom(random.uint32()),
    });
    host.onClose(() => loop.close());
    host.onClose(() => void client.close());
    this.#hosts.push(host);
    this.#working.add(name);
    host.spawn(name, async () => {
      await work({ name, client, host, settings, outages: this.#outages, run: world });
      this.#working.delete(name);
    });
  }
}
