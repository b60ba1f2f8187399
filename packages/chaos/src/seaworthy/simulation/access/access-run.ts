import { SeededRandom } from '@seaworthy/core/testing';

import type { FaultInjector } from '../../../simulator/engine/world/fault-injector.ts';
import { converge, within } from '../../../simulator/engine/world/finish.ts';
import { whyInconclusive } from '../../../simulator/engine/exercised.ts';
import type { SimulatedLoad } from '../../../simulator/engine/world/play.ts';
import type { Host } from '../features/host.ts';
import { Rebuilder, whyIncomplete } from '../features/rebuilder.ts';
import { simulatedHost } from '../features/simulated-host.ts';
import type { AccessLoad } from '../plan.ts';
import type { StoreWorld } from '../store-world.ts';
import { AccessClients } from './access-clients.ts';
import { AnswerCheck } from './answer-check.ts';
import { Keyring } from './keyring.ts';
import { ModelHistory } from './model-history.ts';
import { Passwords } from './passwords.ts';
import { findSnapshotLoss } from './snapshot-check.ts';

/** A healed cluster must answer again within this number of election timeouts. */
const RECOVERY_TIMEOUTS = 40;

/** The clients, the operator and the model of a plan with an {@link AccessLoad}. */
export class AccessRun implements SimulatedLoad {
  readonly #world: StoreWorld;
  readonly #load: AccessLoad;
  readonly #host: Host;
  readonly #history: ModelHistory;
  readonly #clients: AccessClients;
  readonly #rebuilder: Rebuilder;
  #isOperatorDone = false;

  constructor(world: StoreWorld, load: AccessLoad, onNewCluster: () => void) {
    const [host, passwords] = [simulatedHost(world), new Passwords()];
    const history = new ModelHistory({ keyBytes: load.keyBytes, capacities: load.capacities }, passwords);
    const check = new AnswerCheck(history, (property, message) => world.violate(property, message));
    const keyring = new Keyring(new SeededRandom(world.random.uint32()));
    world.followLog((entries) => entries.forEach((entry) => history.follow(entry)));
    [this.#world, this.#load, this.#host, this.#history] = [world, load, host, history];
    this.#clients = new AccessClients({ world, host, history, check, keyring, passwords });
    this.#rebuilder = new Rebuilder({
      world,
      host,
      authorization: () => keyring.authorization(keyring.root(history.state)),
      onNewCluster: () => {
        history.expectNewCluster();
        check.onNewCluster();
        onNewCluster();
      },
    });
  }

  start(): void {
    this.#host.spawn('the operator', () => this.#operate());
  }

  /** Heals all faults, and requires requests to succeed again and all nodes to converge. */
  async finish(faults: FaultInjector): Promise<void> {
    const world = this.#world;
    const limitMs = RECOVERY_TIMEOUTS * world.plan.electionTimeoutMs;
    faults.healAll();
    if (!(await within(world, limitMs, () => this.#isOperatorDone)))
      return world.violate('liveness', 'the operator did not finish after healing');
    const { operations } = world.exercised;
    if (!(await within(world, limitMs, () => world.exercised.operations > operations)))
      return world.violate('liveness', 'no request succeeded after healing');
    this.#clients.stop();
    await converge(world, () => whyIncomplete(world));
    const loss = await findSnapshotLoss(this.#history.log, this.#load.capacities);
    if (loss !== null) world.violate('snapshot-complete', loss);
  }

  judge(): string | null {
    return whyInconclusive(this.#world.exercised);
  }

  close(): void {
    this.#host.close();
  }

  async #operate(): Promise<void> {
    const [world, host, rebuilder] = [this.#world, this.#host, this.#rebuilder];
    // Wait for a ready leader. The model describes only the newest feature level, and a new cluster reaches that level
    // before it becomes ready.
    while (world.leader?.process?.isReady !== true) await host.wait(world.plan.heartbeatMs);
    this.#clients.start();
    for (const event of this.#load.events.filter(({ atMs }) => atMs < world.plan.durationMs)) {
      await host.wait(event.atMs - host.nowMs);
      world.note(`event ${JSON.stringify(event)}`);
      if (event.type === 'backup') await rebuilder.backUp();
      else if (event.type === 'restore') await rebuilder.restore(event);
      else {
        await rebuilder.recover(event);
        // The recovered log may lack entries of the backup, and the model follows only one log.
        rebuilder.forgetBackup();
      }
    }
    this.#isOperatorDone = true;
  }
}
