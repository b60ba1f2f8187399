import type { FaultInjector } from '../../../simulator/engine/world/fault-injector.ts';
import { converge } from '../../../simulator/engine/world/finish.ts';
import type { SimulatedLoad } from '../../../simulator/engine/world/play.ts';
import type { Features } from '../plan.ts';
import { CLIENT_PORT } from '../store-program.ts';
import type { StoreWorld } from '../store-world.ts';
import { findDiagnosticsError } from './diagnostics-check.ts';
import type { Host } from './host.ts';
import { Rebuilder, whyIncomplete } from './rebuilder.ts';
import { Scenario } from './scenario.ts';
import { simulatedHost } from './simulated-host.ts';

const BALANCER = `balancer:${CLIENT_PORT}`;
const EXAMINATION_MS = 120_000;

/** A {@link Scenario} in a simulated world. */
export class FeatureRun implements SimulatedLoad {
  readonly #world: StoreWorld;
  readonly #hasBalancer: boolean;
  readonly #host: Host;
  readonly #scenario: Scenario;

  constructor(world: StoreWorld, features: Features, onNewCluster: () => void) {
    this.#world = world;
    this.#hasBalancer = features.endpoints === 'balancer';
    const host = simulatedHost(world);
    this.#host = host;
    this.#scenario = new Scenario({
      run: world,
      host,
      features,
      addresses: this.#hasBalancer ? [BALANCER] : this.#nodeAddresses(),
      makeRebuilder: (token, notifyChecks) =>
        new Rebuilder({
          world,
          host,
          authorization: () => (token === null ? null : `Bearer ${token}`),
          onNewCluster: (isEmpty) => {
            notifyChecks(isEmpty);
            onNewCluster();
          },
        }),
    });
  }

  start(): void {
    if (this.#hasBalancer) this.#world.connections?.balance(BALANCER, this.#nodeAddresses());
    this.#scenario.start();
  }

  /**
   * Heals all faults, waits for pending watch events and loss signals, and requires all nodes to converge.
   */
  async finish(faults: FaultInjector): Promise<void> {
    const world = this.#world;
    faults.healAll();
    await this.#scenario.finish((limitMs, condition) =>
      world.run(world.scheduler.nowMs + limitMs, condition),
    );
    await converge(world, () => whyIncomplete(world));
    if (this.#hasBalancer) await this.#examineFromOutside();
  }

  close(): void {
    this.#host.close();
  }

  async #examineFromOutside(): Promise<void> {
    const world = this.#world;
    let why: string | null = `doctor and status did not end within ${EXAMINATION_MS / 1_000} s`;
    let isDone = false;
    this.#host.spawn('the doctor', async () => {
      await using client = this.#scenario.connectRoot(true);
      why = await findDiagnosticsError(client);
      isDone = true;
    });
    await world.run(world.scheduler.nowMs + EXAMINATION_MS, () => isDone);
    if (why !== null) world.violate('one-address', why);
  }

  #nodeAddresses(): readonly string[] {
    return this.#world.nodes.map(({ host }) => `${host}:${CLIENT_PORT}`);
  }
}
