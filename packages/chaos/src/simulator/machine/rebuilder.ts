import type { NodeStatus } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';
import type { AnyStateMachine } from '@seaworthy/replica';
import {
  memberOptionsOf,
  recoverDirectory,
  ReplicatedMachine,
  restoreDirectory,
} from '@seaworthy/replica/internal';
import { SimulatedFileSystem } from '@seaworthy/storage-fs/testing';

import { messageOf } from '../../errors.ts';
import { launchOptions } from '../engine/world/launch-options.ts';
import { ProcessClock } from '../engine/world/node-clock.ts';
import { DIRECTORY, type SimulatedNode } from '../engine/world/simulated-node.ts';
import { callMember } from './clients/member-calls.ts';
import type { ClusterEvent } from './events.ts';
import type { MachineWorld, ReplicaProcess } from './machine-world.ts';

type Node = SimulatedNode<ReplicaProcess>;
/** The data from which a new cluster is created, and the member that founds that cluster. */
type Source = { readonly node: Node } & (
  { readonly backup: Uint8Array } | { readonly disk: SimulatedFileSystem }
);

/** The interval at which the operator retries an event, until the cluster is in a state that allows it. */
const AGAIN_MS = 50;
const BACKUP_MS = 500;
/** The outage between two clusters. The last messages from the old cluster arrive within this time. */
const OUTAGE_MS = 50;
const START_MS = 30_000;

/** Takes backups, and replaces the cluster by a restored or recovered one at the same addresses. */
export class Rebuilder {
  /** The number of events that have begun but not yet finished. */
  pending = 0;
  readonly #world: MachineWorld;
  #kept: Source | null = null;
  #isBusy = false;
  #isStopped = false;

  constructor(world: MachineWorld) {
    this.#world = world;
  }

  /** Carries the event out as soon as the faults allow it. */
  begin(event: Exclude<ClusterEvent, { type: 'quiet' }>): void {
    const attempt = (): void => {
      if (this.#isStopped) return;
      this.#try(event.type).then(
        (isDone) => void (isDone ? this.pending-- : this.#world.scheduler.schedule(AGAIN_MS, attempt)),
        (error: unknown) => this.#fail(error),
      );
    };
    this.pending++;
    attempt();
  }

  /** Starts no further events, and waits for a rebuild that is in progress to finish. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    if (!this.#isBusy) return;
    await this.#world.run(this.#world.scheduler.nowMs + START_MS, () => !this.#isBusy);
  }

  /**
   * Creates a new cluster from the old data that was set aside, and checks that this cluster reuses no index, term or
   * session id. The user's checks must have finished by then, because they do not expect acknowledged commands to be
   * lost.
   */
  async loseCommands(): Promise<void> {
    const [world, source] = [this.#world, this.#kept];
    if (source === null || world.violation !== null) return;
    const { highestIndex, highestTerm, scheduler } = world;
    const { node } = source;
    const seen: { session?: number; first?: NodeStatus | null } = {};
    const open = (): void =>
      void callMember({ node, scheduler }, undefined, async ({ replica }, signal) => {
        await replica.ready({ signal });
        seen.first ??= replica.status();
        return await replica.openSession({ signal });
      }).then(
        (session) => (seen.session = session),
        () => scheduler.schedule(AGAIN_MS, open),
      );
    this.#rebuild(source, [node], () => world.uncheckedMachine()).then(open, (error: unknown) =>
      this.#fail(error),
    );
    await world.run(scheduler.nowMs + START_MS, () => seen.session !== undefined);
    if (seen.session === undefined) return world.fail('liveness', 'The new cluster opened no session.');
    world.seeSession(seen.session);
    const { last = 0, term = 0 } = seen.first ?? {};
    if (last <= highestIndex || term <= highestTerm)
      world.fail(
        'number-reused',
        `The new cluster began at index ${last} in term ${term}, and an earlier one had reached index ${highestIndex} and term ${highestTerm}.`,
      );
  }

  async #try(type: Exclude<ClusterEvent['type'], 'quiet'>): Promise<boolean> {
    const world = this.#world;
    const commit = this.#committed();
    const node = world.leader;
    if (commit === null || node === undefined) return false;
    // Take a backup before a recovery too. A recovery ends the sessions that were used by commands after the last
    // snapshot, and clients would notice that.
    const backup = type === 'keep-disk' ? null : await this.#backUp(node).catch(() => undefined);
    if (backup === undefined) return false;
    const source =
      backup === null || type === 'recover' ? { node, disk: node.disk.copy() } : { node, backup };
    if (type === 'keep-backup' || type === 'keep-disk') this.#kept = source;
    else if (this.#isStopped || world.leader !== node || this.#committed() !== commit) return false;
    else await this.#rebuild(source, world.nodes, () => world.checkedMachine(node.host).adapter());
    return true;
  }

  /**
   * The cluster's commit index, provided that the leader has committed its whole log and stored it on an intact disk.
   * Otherwise null. It is also null during an upgrade, because a new cluster with a single member would raise the
   * level, and so lock out the previous release.
   */
  #committed(): number | null {
    const { leader, highestTerm, isUpgrading } = this.#world;
    const view = leader?.process?.node?.inspect().view;
    if (view === undefined || leader?.hasIntactDisk !== true || isUpgrading) return null;
    return view.term === highestTerm && view.commit === view.last && view.durable === view.last
      ? view.commit
      : null;
  }

  #backUp(node: Node): Promise<Uint8Array> {
    return callMember({ node, scheduler: this.#world.scheduler }, undefined, async ({ replica }, signal) => {
      const chunks: Uint8Array[] = [];
      for await (const chunk of replica.backup({ timeoutMs: BACKUP_MS, signal })) chunks.push(chunk);
      return Buffer.concat(chunks);
    });
  }

  /**
   * Stops all members, and restarts those in `starting`. The founder starts with the new data, and the others with
   * empty disks.
   */
  async #rebuild(source: Source, starting: readonly Node[], machine: () => AnyStateMachine): Promise<void> {
    const world = this.#world;
    const endAll = (): void => {
      for (const node of world.nodes) {
        // Otherwise the end of an earlier fault would start the node.
        node.launch = null;
        node.crash(null);
      }
    };
    this.#isBusy = true;
    endAll();
    const disk = await this.#found(source, machine);
    await new Promise<void>((resolve) => world.scheduler.schedule(OUTAGE_MS, resolve));
    endAll();
    world.beginCluster(source.node.host);
    for (const node of world.nodes) node.replaceDisk(node === source.node ? disk : null);
    for (const node of starting) {
      node.launch = { type: 'listed', members: world.founders };
      node.start();
    }
    this.#isBusy = false;
  }

  /** Runs the restore or the recovery on a computer whose clock is right, and returns that computer's disk. */
  async #found(source: Source, stateMachine: () => AnyStateMachine): Promise<SimulatedFileSystem> {
    const world = this.#world;
    const { host } = source.node;
    const disk = 'disk' in source ? source.disk.copy() : new SimulatedFileSystem();
    disk.capacityBytes = Infinity;
    const settings = {
      ...launchOptions({ type: 'listed', members: world.founders }, host),
      nodeId: host,
      dataDirectory: DIRECTORY,
      stateMachine,
      clock: new ProcessClock(world.rightClock, world.clientLoop()),
      random: new SeededRandom(world.random.uint32()),
    };
    const member = memberOptionsOf(settings, {
      onWarning: ({ message }) => world.note(message),
      onRemoved: () => undefined,
    });
    // The simulated nodes open their storage under this name.
    const options = { ...member, clusterId: 'seaworthy', fileSystem: disk };
    if ('disk' in source) await recoverDirectory(() => new ReplicatedMachine(stateMachine), options);
    else await restoreDirectory(chunksOf(source.backup), null, options);
    return disk;
  }

  #fail(error: unknown): void {
    this.#world.fail(
      'rebuild',
      `The cluster could not be restored from a backup or recovered from a disk: ${messageOf(error)}`,
      error,
    );
  }
}

async function* chunksOf(bytes: Uint8Array): AsyncIterable<Uint8Array> {
  yield await Promise.resolve(bytes);
}
