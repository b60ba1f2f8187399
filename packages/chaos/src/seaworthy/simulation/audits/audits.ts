import { SeededRandom } from '@seaworthy/core/testing';

import { within } from '../../../simulator/engine/world/finish.ts';
import type { ProcessContext } from '../../../simulator/engine/world/program.ts';
import { ViolationError } from '../../../simulator/engine/world/world.ts';
import type { ReferenceStore } from '../contracts/reference-store.ts';
import type { StoreNode } from '../store-program.ts';
import type { StoreWorld } from '../store-world.ts';
import { NodeAudit } from './node-audit.ts';
import { callFollower, callLeader, callStopped } from './node-calls.ts';
import { assertAudit } from './properties.ts';
import { ScatteredSessions } from './scattered-sessions.ts';
import { ShortLivedClient, type WriteOutcomes } from './short-lived-client.ts';
import { SnapshotCheck } from './snapshot-check.ts';
import { auditStorage } from './storage-audit.ts';
import { StorageCopy } from './storage-copy.ts';

const FIRST_CLIENT = 5_000;
const MAX_CLIENTS = 3;
const CLIENT_EVERY_MS = 150;
/** The time limit for each step of the final audit. */
const PATIENCE_MS = 20_000;

/**
 * Checks the `AUDIT_PROPERTIES`. They cover what the history of well-behaved clients cannot show, such as resource
 * leaks and input validation.
 */
export class Audits {
  readonly #world: StoreWorld;
  readonly #reference: ReferenceStore;
  readonly #random: SeededRandom;
  readonly #snapshots = new SnapshotCheck();
  readonly #nodes: ReadonlyMap<StoreNode, NodeAudit>;
  readonly #writes: WriteOutcomes = new Map();
  #begunClients = 0;
  #openClients = 0;

  constructor(world: StoreWorld, reference: ReferenceStore) {
    this.#world = world;
    this.#reference = reference;
    this.#random = new SeededRandom(world.plan.seed ^ 0xa0d17);
    const shared = { world, random: this.#random, snapshots: this.#snapshots };
    this.#nodes = new Map(world.nodes.map((node) => [node, new NodeAudit(node, shared)]));
  }

  /** Wraps the context of a starting process, so that the audits see its calls. */
  follow(context: ProcessContext): ProcessContext {
    const [, audit] = [...this.#nodes].find(([{ host }]) => host === context.host) ?? [];
    return audit?.follow(context) ?? context;
  }

  start(): void {
    new ScatteredSessions(this.#world, this.#random).start();
    this.#beginClients();
  }

  /** Runs the final audits after the cluster has healed and caught up. This stops the nodes. */
  async finish(): Promise<void> {
    const world = this.#world;
    try {
      if (world.violation === null) await this.#auditRunning();
      if (world.violation === null) await this.#auditStopped();
      if (world.violation === null) await this.#snapshots.compare(this.#reference.log);
    } catch (error) {
      const property = error instanceof ViolationError ? error.property : 'call-kept';
      world.violate(property, error instanceof Error ? error.message : String(error));
    }
  }

  #beginClients(): void {
    const { scheduler, throttle, plan } = this.#world;
    if (scheduler.nowMs >= plan.durationMs) return;
    if (this.#openClients < MAX_CLIENTS) {
      this.#openClients++;
      const number = FIRST_CLIENT + this.#begunClients++;
      new ShortLivedClient(this.#world, number, this.#random, this.#writes).start(() => this.#openClients--);
    }
    throttle.after(CLIENT_EVERY_MS * this.#random.fraction(), () => this.#beginClients());
  }

  async #auditRunning(): Promise<void> {
    const world = this.#world;
    await this.#until('a client', () => this.#openClients === 0);
    this.#assertOutcomes();
    for (const audit of this.#nodes.values()) audit.assertMetrics();
    const leader = world.leader?.process?.node;
    if (leader === null || leader === undefined) return;
    const follower = world.nodes
      .map(({ process }) => process?.node)
      .find(
        (raft) =>
          raft !== leader && raft?.status().leader === leader.id && leader.status().voters.includes(raft.id),
      );
    if (follower !== null && follower !== undefined)
      await this.#await('a call of a follower', callFollower(follower, world.plan.leaseDrift !== null));
    await this.#await('a call of the leader', callLeader(leader));
  }

  #assertOutcomes(): void {
    for (const [key, happened] of this.#writes) {
      const times = this.#reference.versionOf(key);
      if (times > 1 || happened === (times === 0))
        this.#world.violate(
          'applied-once',
          `${key} was written ${times} times; its client was told ${happened}`,
        );
    }
  }

  async #auditStopped(): Promise<void> {
    const running = [...this.#nodes].filter(([{ state }]) => state === 'up');
    const [node] =
      running.find(
        ([{ damaged, configuration }]) =>
          !damaged && configuration?.isCommitted && configuration.configuration.voters.length > 0,
      ) ?? [];
    await this.#await('stopping', Promise.all(running.map(([each]) => stop(each))));
    for (const [, audit] of running) audit.assertNothingLeft();
    const configuration = node?.configuration?.configuration;
    if (node === undefined || configuration === undefined) return;
    await auditStorage(new StorageCopy(node.disk, node.host), configuration, this.#random);
  }

  async #await(what: string, call: Promise<unknown>): Promise<void> {
    let hasEnded = false;
    const end = (): void => void (hasEnded = true);
    call.then(end, end);
    await this.#until(what, () => hasEnded);
    await call;
  }

  async #until(what: string, condition: () => boolean): Promise<void> {
    await within(this.#world, PATIENCE_MS, condition);
    assertAudit(condition(), 'call-kept', () => `${what} does not end in a healed cluster`);
  }
}

/**
 * Unlike `SimulatedNode.stop`, leaves the event loop running, like a program that keeps running after it has stopped
 * its server.
 */
async function stop({ process, loop }: StoreNode): Promise<void> {
  const raft = process?.node;
  loop.enter();
  await process?.stop();
  if (raft !== null && raft !== undefined) await callStopped(raft);
  // Give the connections time to report that they have closed.
  await new Promise<void>((resolve) => loop.schedule('operator', 1, resolve));
}
