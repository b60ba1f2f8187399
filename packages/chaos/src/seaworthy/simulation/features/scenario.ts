import type { Client } from '@seaworthy/client';

import type { FeatureEvent, Features } from '../plan.ts';
import { createUsers, NO_TOKENS, retryUntilSuccess, type Tokens } from './accounts.ts';
import { Checks } from './checks.ts';
import { etcdClient } from './etcd-client.ts';
import type { Host } from './host.ts';
import { MirrorWorkload } from './mirror-workload.ts';
import { connectLibrary, nativeClient, type Access } from './native-client.ts';
import { Operator, type Rebuilds } from './operator.ts';
import { RecipeWorkload } from './recipe-workload.ts';
import type { RunContext } from './run-context.ts';
import { sampleSessionId } from './sessions.ts';
import { Workload } from './workload.ts';

/** A healed cluster must meet all expectations within this multiple of the liveness bound. */
const FINISH_BOUNDS = 6;

/**
 * How long a client may have to wait for a change or a signal. An idle watch receives a progress notification every 10
 * s, and an election can add to that delay.
 */
export function boundSeconds(electionTimeoutMs: number): number {
  return 12 + Math.ceil((6 * electionTimeoutMs) / 1_000);
}

export interface ScenarioOptions {
  readonly run: RunContext;
  readonly host: Host;
  readonly features: Features;
  /**
   * Whether an extra client holds a lease until the lease is lost. A single run needs this client to be sure of testing
   * such a loss. Across many seeds, some clients lose a lease by chance.
   */
  readonly hasKeeper?: boolean;
  /** The endpoints of clients, as `host:port`. */
  readonly addresses: readonly string[];
  /** `token` is root's token, or null. `onNewCluster` must be called just before a new cluster starts. */
  readonly makeRebuilder: (token: string | null, onNewCluster: (isEmpty?: boolean) => void) => Rebuilds;
}

/** The clients, the operator and the checks of a run with {@link Features}. It knows the cluster only by its addresses. */
export class Scenario {
  readonly #options: ScenarioOptions;
  readonly #checks: Checks;
  readonly #workload: Workload;
  #tokens = NO_TOKENS;
  #isOperatorDone = false;

  constructor(options: ScenarioOptions) {
    const { run, host } = options;
    this.#options = options;
    this.#checks = new Checks(boundSeconds(run.plan.electionTimeoutMs), (property, message) =>
      run.violate(property, message),
    );
    this.#workload = new Workload(run, host, this.#checks);
  }

  start(): void {
    this.#options.host.spawn('the operator', () => this.#operate());
  }

  /**
   * Keeps the clients running until all pending watch events and loss signals have arrived. `waitFor` resolves with
   * true if the condition became true in time.
   */
  async finish(waitFor: (limitMs: number, condition: () => boolean) => Promise<boolean>): Promise<void> {
    const { run } = this.#options;
    const { deadlines, revisions } = this.#checks;
    const limitMs = FINISH_BOUNDS * 1_000 * boundSeconds(run.plan.electionTimeoutMs);
    const expectSoon = async (what: string, condition: () => boolean): Promise<void> => {
      if (!(await waitFor(limitMs, condition)))
        run.violate('liveness', `${what} within ${limitMs / 1_000} s of healing`);
    };
    await expectSoon('the operator did not finish', () => this.#isOperatorDone);
    const { highest } = revisions;
    await expectSoon('no write succeeded', () => revisions.highest > highest);
    await expectSoon('watches and holders did not catch up', deadlines.pending());
    this.#workload.stop();
  }

  connectRoot(isOutside = false): Client {
    return connectLibrary(this.#options.host, { ...this.#accessOf('root'), isOutside });
  }

  async #operate(): Promise<void> {
    const { run, host, features, makeRebuilder } = this.#options;
    const [checks, workload] = [this.#checks, this.#workload];
    const { hasAccessControl, events } = features;
    if (hasAccessControl) this.#tokens = await this.#createUsers();
    const root = this.connectRoot();
    if (hasAccessControl) await retryUntilSuccess(host, () => root.access.enable());
    // Wait until range reads work. Both ranges and history require feature level 2, and no watch can deliver a write
    // made before that level was reached.
    await retryUntilSuccess(host, () => root.count({ prefix: 'data/' }));
    this.#startClients();
    const rebuilder = makeRebuilder(this.#tokens.root, (isEmpty) => checks.onNewCluster(host.nowMs, isEmpty));
    const connectGuest = () => connectLibrary(host, this.#accessOf('guest'));
    await new Operator({ run, host, checks, workload, rebuilder, root, connectGuest }).execute(events);
    this.#isOperatorDone = true;
  }

  async #createUsers(): Promise<Tokens> {
    await using client = this.connectRoot();
    return await createUsers(this.#options.host, client);
  }

  #startClients(): void {
    const [host, workload] = [this.#options.host, this.#workload];
    const { nativeClients, etcdClients, endpoints, hasAccessControl, events } = this.#options.features;
    const has = (type: FeatureEvent['type']): boolean => events.some((event) => event.type === type);
    // A login expires only during a quiet period, so a lease must be held throughout that period.
    if (hasAccessControl && etcdClients > 0 && has('quiet'))
      workload.addLongHolder(etcdClient('etcd-keeper', host, this.#accessOf('app')));
    if (this.#options.hasKeeper === true)
      workload.addLongHolder(nativeClient('keeper', host, this.#accessOf('app')));
    for (let number = 0; number < nativeClients + etcdClients; number++) {
      const isNative = number < nativeClients;
      const [api, connect] = isNative ? ['native', nativeClient] : ['etcd', etcdClient];
      const client = connect(`${api}-${number}`, host, this.#accessOf('app'));
      workload.addWriter(client);
      // Skip these workloads for etcd clients if the plan has a wipe. As with etcd itself, their leases and watches
      // cannot detect that the cluster was replaced by an empty one.
      if (!isNative && has('wipe')) continue;
      workload.addHolder(client);
      const isGuest = hasAccessControl && number % 2 === 1;
      const access = this.#accessOf(isGuest ? 'guest' : 'app');
      // Only the client library discovers nodes beyond its configured endpoints.
      const position = number % access.endpoints.length;
      const known =
        isNative && endpoints === 'one' ? access.endpoints.slice(position, position + 1) : access.endpoints;
      workload.addWatcher(
        connect(`${api}-watcher-${number}`, host, { ...access, endpoints: known }),
        isGuest,
      );
    }
    const app = this.#accessOf('app');
    const [writer, reader] = [this.connectRoot(), connectLibrary(host, app)];
    new MirrorWorkload({
      run: this.#options.run,
      host,
      checks: this.#checks,
      workload,
      writer,
      reader,
    }).start();
    new RecipeWorkload(this.#options.run, host, this.#checks, workload).start(() =>
      connectLibrary(host, app),
    );
    workload.addSessionOpener('session-opener', () => sampleSessionId(host, app));
    workload.addRoamingWatcher('roaming-watcher', (turn) => {
      const first = turn % app.endpoints.length;
      const rotated = [...app.endpoints.slice(first), ...app.endpoints.slice(0, first)];
      return nativeClient('roaming-watcher', host, { ...app, endpoints: rotated });
    });
  }

  /** The connection settings for a user. They are anonymous until the users have been created. */
  #accessOf(name: keyof Tokens): Access {
    const { addresses, run } = this.#options;
    const endpoints = addresses.map((address) => `http://${address}`);
    const token = this.#tokens[name];
    const user = token === null ? null : name;
    return { endpoints, token, user, attemptTimeoutMs: 2 * run.plan.electionTimeoutMs };
  }
}
