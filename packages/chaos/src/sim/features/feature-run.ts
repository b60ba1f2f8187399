import type { Features } from '../plan.ts';
import type { Faults } from '../world/faults.ts';
import { converge } from '../world/finish.ts';
import { CLIENT_PORT } from '../world/simulated-node.ts';
import type { World } from '../world/world.ts';
import { createUsers, NO_TOKENS, persist, type Tokens } from './accounts.ts';
import { Checks } from './checks.ts';
import { etcdClient } from './etcd-client.ts';
import { Host } from './host.ts';
import { connectLibrary, nativeClient, type Access } from './native-client.ts';
import { Operator } from './operator.ts';
import { Rebuilder } from './rebuilder.ts';
import { Workload } from './workload.ts';

const BALANCER = `balancer:${CLIENT_PORT}`;
/** What the operator's wall clock shows at the beginning. */
const WALL_MS = 1_800_000_000_000;
/** A healed cluster must have met all expectations after so many bounds. */
const FINISH_BOUNDS = 6;

/** How long a client may wait for a change or a signal: a quiet watch hears every 10 s, and an election may come on top. */
export function boundSeconds(electionTimeoutMs: number): number {
  return 12 + Math.ceil((6 * electionTimeoutMs) / 1_000);
}

/** The clients, the operator and the checks of a plan with {@link Features}. */
export class FeatureRun {
  readonly #world: World;
  readonly #features: Features;
  readonly #host: Host;
  readonly #checks: Checks;
  readonly #workload: Workload;
  readonly #onNewCluster: () => void;
  #isOperatorDone = false;

  constructor(world: World, features: Features, onNewCluster: () => void) {
    this.#world = world;
    this.#features = features;
    this.#onNewCluster = onNewCluster;
    this.#host = new Host(world, WALL_MS);
    this.#checks = new Checks(boundSeconds(world.plan.electionTimeoutMs), (property, message) =>
      world.violate(property, message),
    );
    this.#workload = new Workload(world, this.#host, this.#checks);
  }

  start(): void {
    const world = this.#world;
    if (this.#features.endpoints === 'balancer') world.connections?.balance(BALANCER, this.#nodeAddresses());
    this.#host.spawn('the operator', () => this.#operate());
  }

  /** Ends all faults. Clients go on until every watch and every holder has what it is owed. */
  async finish(faults: Faults): Promise<void> {
    const world = this.#world;
    const { deadlines, revisions } = this.#checks;
    const limitMs = FINISH_BOUNDS * 1_000 * boundSeconds(world.plan.electionTimeoutMs);
    const reach = async (what: string, condition: () => boolean): Promise<void> => {
      if (!(await world.run(world.scheduler.nowMs + limitMs, condition)))
        world.violate('liveness', `${what} within ${limitMs / 1_000} s of healing`);
    };
    faults.healAll();
    await reach('the operator did not finish', () => this.#isOperatorDone);
    const { highest } = revisions;
    await reach('no write succeeded', () => revisions.highest > highest);
    await reach('watches and holders did not catch up', deadlines.pending());
    this.#workload.stop();
    await converge(world, () => this.#whyIncomplete());
  }

  close(): void {
    this.#host.close();
  }

  async #operate(): Promise<void> {
    const [world, host, checks, workload] = [this.#world, this.#host, this.#checks, this.#workload];
    const { hasAccessControl, events } = this.#features;
    const tokens = hasAccessControl ? await this.#createUsers() : NO_TOKENS;
    const root = connectLibrary(host, this.#accessOf(tokens.root));
    if (hasAccessControl) await persist(host, () => root.access.enable());
    this.#startClients(tokens);
    const onNewCluster = (): void => {
      checks.onNewCluster(host.nowMs);
      this.#onNewCluster();
    };
    const rebuilder = new Rebuilder({ world, host, token: tokens.root, onNewCluster });
    await new Operator({ world, host, checks, workload, rebuilder, root }).carryOut(events);
    this.#isOperatorDone = true;
  }

  async #createUsers(): Promise<Tokens> {
    await using client = connectLibrary(this.#host, this.#accessOf(null));
    return await createUsers(this.#host, client);
  }

  #startClients(tokens: Tokens): void {
    const [host, workload] = [this.#host, this.#workload];
    const { nativeClients, etcdClients, endpoints, hasAccessControl } = this.#features;
    for (let number = 0; number < nativeClients + etcdClients; number++) {
      const isNative = number < nativeClients;
      const [api, connect] = isNative ? ['native', nativeClient] : ['etcd', etcdClient];
      const client = connect(`${api}-${number}`, host, this.#accessOf(tokens.app));
      workload.addWriter(client);
      workload.addHolder(client);
      const isGuest = hasAccessControl && number % 2 === 1;
      const access = this.#accessOf(isGuest ? tokens.guest : tokens.app);
      // Only the client library learns of other nodes than those that it was given.
      const place = number % access.endpoints.length;
      const known =
        isNative && endpoints === 'one' ? access.endpoints.slice(place, place + 1) : access.endpoints;
      workload.addWatcher(
        connect(`${api}-watcher-${number}`, host, { ...access, endpoints: known }),
        isGuest,
      );
    }
  }

  #accessOf(token: string | null): Access {
    const addresses = this.#features.endpoints === 'balancer' ? [BALANCER] : this.#nodeAddresses();
    const endpoints = addresses.map((address) => `http://${address}`);
    return { endpoints, token, attemptTimeoutMs: 2 * this.#world.plan.electionTimeoutMs };
  }

  #nodeAddresses(): readonly string[] {
    return this.#world.nodes.map(({ host }) => `${host}:${CLIENT_PORT}`);
  }

  #whyIncomplete(): string | null {
    const { leader, nodes } = this.#world;
    const voters = leader?.configuration?.configuration.voters.length ?? 0;
    return voters === nodes.length ? null : `${voters} of ${nodes.length} nodes are voters`;
  }
}
