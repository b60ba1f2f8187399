import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Clock } from '@seaworthy/core';
import { within } from '@seaworthy/replica/internal';
import { PRIVATE_FILE } from '@seaworthy/storage-fs/internal';

import { ChildNode } from './child-node.ts';
import { requestMemberChange, MemberChangeError } from './members-client.ts';
import { leaderAmong, type Row } from './table.ts';
import {
  clientAddress,
  flagsFor,
  formatTopology,
  freeName,
  loneNodeOf,
  MAX_NODES,
  namesAt,
  withNode,
  withoutNode,
  type Topology,
} from './topology.ts';

/** A node stops within 8 s. */
const STOP_MS = 9000;
/** How long a removed node gets to notice its removal and exit. */
const LEAVE_MS = 3000;

export interface LocalClusterOptions {
  readonly topology: Topology;
  readonly directory: string;
  /** The Node.js arguments that start a server. */
  readonly program: readonly string[];
  /** Further flags for every node. */
  readonly nodeFlags?: readonly string[];
  readonly clock: Clock;
  /** Called for every process that is started. */
  readonly onStart: (child: ChildNode) => void;
}

/**
 * Manages the node processes of a local cluster. An action that is not possible throws an error with a
 * message for the user.
 */
export class LocalCluster {
  readonly #options: LocalClusterOptions;
  readonly #children = new Map<string, ChildNode>();
  /** The action in progress, by node. */
  readonly #busy = new Map<string, string>();
  #topology: Topology;
  #rows: readonly Row[] = [];
  #isEnding = false;

  constructor(options: LocalClusterOptions) {
    this.#options = options;
    this.#topology = options.topology;
  }

  get names(): readonly string[] {
    return namesAt(this.#topology);
  }

  child(name: string): ChildNode | undefined {
    return this.#children.get(name);
  }

  logFile(name: string): string {
    return join(this.#options.directory, `${name}.log`);
  }

  /** Saves the topology for the next `up`. Call it only after the cluster has bootstrapped. */
  remember(): void {
    writeFileSync(join(this.#options.directory, 'cluster.json'), formatTopology(this.#topology), {
      mode: PRIVATE_FILE,
    });
  }

  /** Fetches the state of every node. */
  async poll(): Promise<readonly Row[]> {
    const children = this.names.flatMap((name) => this.#children.get(name) ?? []);
    this.#rows = await Promise.all(
      children.map(async (child) => ({ id: child.id, url: child.url, state: await child.poll() })),
    );
    return this.#rows;
  }

  start(name: string): void {
    if (this.#isEnding) throw new Error('stopping all nodes');
    const { clock, program, nodeFlags = [] } = this.#options;
    const child = new ChildNode({
      id: name,
      url: `http://${clientAddress(this.#topology, name)}`,
      logFile: this.logFile(name),
      program,
      flags: [...flagsFor(this.#topology, name), '--data-dir', this.#directoryOf(name), ...nodeFlags],
      clock,
    });
    this.#children.set(name, child);
    this.#options.onStart(child);
  }

  /** Stops the node if it is running, and otherwise starts it. */
  async startOrStop(name: string): Promise<string> {
    const child = this.#children.get(name);
    if (child?.hasEnded !== false) {
      this.#refuseIfBusy(name);
      this.start(name);
      return `${name} starts`;
    }
    return await this.#during(name, 'stops', async () => {
      await child.stop(STOP_MS);
      return `${name} has stopped; press s to restart it`;
    });
  }

  async kill(name: string): Promise<string> {
    const child = this.#children.get(name);
    if (child?.hasEnded !== false) throw new Error(`${name} is not running`);
    child.kill();
    await child.ended;
    return `${name} was killed; press s to restart it`;
  }

  /** Starts another node, which joins the cluster by itself. */
  async add(): Promise<string> {
    if (leaderAmong(this.#rows) === null)
      throw new Error('adding a node requires a leader: start more nodes first');
    const name = freeName(this.#topology);
    if (name === null) throw new Error(`${MAX_NODES} nodes is the maximum for up`);
    const lone = loneNodeOf(this.#topology);
    if (lone !== null) this.#refuseIfBusy(lone);
    this.#setAside(name);
    this.#change(withNode(this.#topology, name));
    this.start(name);
    // A node admits no member while its flags name no peer.
    if (lone !== null)
      await this.#during(lone, 'restarts', async () => {
        await this.#children.get(lone)?.stop(STOP_MS);
        this.start(lone);
        return `${lone} restarts`;
      });
    return `${name} is joining the cluster`;
  }

  /** Removes a node from the cluster. The node then exits without being told to. */
  async remove(name: string): Promise<string> {
    const child = this.#children.get(name);
    if (child === undefined || this.names.length === 1)
      throw new Error(`${name} is the only node; press q to stop it`);
    return await this.#during(name, 'is being removed', async () => {
      await requestMemberChange(this.#rows, 'DELETE', `/v1/members/${name}`).catch((error: unknown) => {
        // The node has not joined yet, or another client removed it.
        if (!(error instanceof MemberChangeError && error.code === 'member_not_found')) throw error;
      });
      await within(this.#options.clock, LEAVE_MS, child.ended);
      await child.stop(STOP_MS);
      return this.forget(child);
    });
  }

  /** Drops a removed node that has exited, and moves its data aside. Idempotent. */
  forget(child: ChildNode): string {
    const name = child.id;
    if (this.#children.get(name) === child) {
      this.#children.delete(name);
      this.#change(withoutNode(this.#topology, name));
      this.#setAside(name);
    }
    return `${name} was removed from the cluster; its data is kept in ${this.#keptOf(name)}`;
  }

  async lead(name: string): Promise<string> {
    await requestMemberChange(this.#rows, 'POST', '/v1/leader', { to: name });
    return `${name} leads`;
  }

  /** Moves a node's data aside and restarts it with the same flags. */
  async empty(name: string): Promise<string> {
    // Refuse while any node is busy, because this node may need to recover its data from that node.
    for (const other of this.#busy.keys()) this.#refuseIfBusy(other);
    return await this.#during(name, 'is being wiped', async () => {
      await this.#assertDispensable(name);
      await this.#children.get(name)?.stop(STOP_MS);
      this.#setAside(name);
      this.start(name);
      return `${name} restarts with an empty disk; its old data is kept in ${this.#keptOf(name)}`;
    });
  }

  /** Throws unless the other running voters hold every acknowledged write and can readmit the node. */
  async #assertDispensable(name: string): Promise<void> {
    const rows = (await this.poll()).filter(({ id }) => id !== name);
    const others = rows.flatMap(({ state }) => (state.kind === 'status' ? [state.status] : []));
    const voters = (leaderAmong(this.#rows) ?? others[0])?.voters ?? [];
    const needed = Math.max(2, Math.floor(voters.length / 2) + 1);
    if (others.filter(({ node }) => voters.includes(node)).length >= needed) return;
    throw new Error(
      `${name} could not recover its data: that requires ${needed} other running voters; add or start nodes first`,
    );
  }

  /**
   * Stops all nodes. Resolves with true if every node exited with code 0. Nodes that the user had already stopped do
   * not count.
   */
  async stop(): Promise<boolean> {
    this.#isEnding = true;
    const children = [...this.#children.values()];
    const counted = children.filter((child) => !child.isStopping);
    await Promise.all(children.map((child) => child.stop(STOP_MS)));
    const exitCodes = await Promise.all(counted.map((child) => child.ended));
    return exitCodes.every((code) => code === 0);
  }

  killAll(): void {
    for (const child of this.#children.values()) child.kill();
  }

  /** Allows one action at a time per node. */
  async #during(name: string, what: string, work: () => Promise<string>): Promise<string> {
    this.#refuseIfBusy(name);
    this.#busy.set(name, what);
    try {
      return await work();
    } finally {
      this.#busy.delete(name);
    }
  }

  #refuseIfBusy(name: string): void {
    const what = this.#busy.get(name);
    if (what !== undefined) throw new Error(`${name} ${what}; wait until that is done`);
  }

  #change(topology: Topology): void {
    this.#topology = topology;
    this.remember();
  }

  /** Renames a node's data directory to end in `.old`, replacing any earlier `.old` directory. */
  #setAside(name: string): void {
    const directory = this.#directoryOf(name);
    if (!existsSync(directory)) return;
    rmSync(this.#keptOf(name), { recursive: true, force: true });
    renameSync(directory, this.#keptOf(name));
  }

  #keptOf(name: string): string {
    return `${this.#directoryOf(name)}.old`;
  }

  #directoryOf(name: string): string {
    return join(this.#options.directory, name);
  }
}
