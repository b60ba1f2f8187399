import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Clock } from '@seaworthy/core';

import { ChildNode } from './child-node.ts';
import { requestMemberChange, MemberChangeError } from './members-client.ts';
import { leaderAmong, type Row } from './table.ts';
import {
  clientAddress,
  flagsFor,
  formatTopology,
  freeName,
  MAX_NODES,
  namesAt,
  withNode,
  withoutNode,
  type Topology,
} from './topology.ts';

/** A node stops within 8 s. */
const STOP_MS = 9000;
/** A node that was removed finds out by itself, and soon. */
const LEAVE_MS = 3000;

export interface LocalClusterOptions {
  readonly topology: Topology;
  readonly directory: string;
  /** What runs a server, as words for Node.js. */
  readonly program: readonly string[];
  readonly clock: Clock;
  /** Hears of every process that is started. */
  readonly onStart: (child: ChildNode) => void;
}

/** The nodes of a cluster on this machine, each a process, and what can be done with them. What cannot be done is told by an error. */
export class LocalCluster {
  readonly #options: LocalClusterOptions;
  readonly #children = new Map<string, ChildNode>();
  /** What is being done to a node that takes its time. */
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

  /** Lets the next `up` find the same nodes. Before a cluster has begun, there is nothing to find. */
  remember(): void {
    writeFileSync(join(this.#options.directory, 'cluster.json'), formatTopology(this.#topology));
  }

  /** Looks at every node. */
  async poll(): Promise<readonly Row[]> {
    const children = this.names.flatMap((name) => this.#children.get(name) ?? []);
    this.#rows = await Promise.all(
      children.map(async (child) => ({ id: child.id, url: child.url, state: await child.poll() })),
    );
    return this.#rows;
  }

  start(name: string): void {
    if (this.#isEnding) throw new Error('stopping all nodes');
    const { clock, program } = this.#options;
    const child = new ChildNode({
      id: name,
      url: `http://${clientAddress(this.#topology, name)}`,
      logFile: this.logFile(name),
      program,
      flags: [...flagsFor(this.#topology, name), '--data-dir', this.#directoryOf(name)],
      clock,
    });
    this.#children.set(name, child);
    this.#options.onStart(child);
  }

  /** Stops a node that runs, and starts one that does not. */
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
    this.#setAside(name);
    this.#change(withNode(this.#topology, name));
    this.start(name);
    return `${name} is joining the cluster`;
  }

  /** Takes a node out of the cluster; then it stops by itself. */
  async remove(name: string): Promise<string> {
    const child = this.#children.get(name);
    if (child === undefined || this.names.length === 1)
      throw new Error(`${name} is the only node; press q to stop it`);
    return await this.#during(name, 'is being removed', async () => {
      await requestMemberChange(this.#rows, 'DELETE', `/v1/members/${name}`).catch((error: unknown) => {
        // It has not joined yet, or somebody else removed it.
        if (!(error instanceof MemberChangeError && error.code === 'member_not_found')) throw error;
      });
      const timeout = new Promise((resolve) => this.#options.clock.schedule(LEAVE_MS, () => resolve(null)));
      await Promise.race([child.ended, timeout]);
      await child.stop(STOP_MS);
      return this.forget(child);
    });
  }

  /** A node was removed from the cluster and has ended. Whoever hears of it first calls this; again, it does nothing. */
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

  /** Takes a node's data away and starts it with the same command. */
  async empty(name: string): Promise<string> {
    // Another one could be what this one is to get its data from.
    for (const other of this.#busy.keys()) this.#refuseIfBusy(other);
    return await this.#during(name, 'is being wiped', async () => {
      await this.#assertDispensable(name);
      await this.#children.get(name)?.stop(STOP_MS);
      this.#setAside(name);
      this.start(name);
      return `${name} restarts with an empty disk; its old data is kept in ${this.#keptOf(name)}`;
    });
  }

  /** The others must have all that was acknowledged, and be able to take the node in again. */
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

  /** Stops all nodes, and resolves with whether each of them ended only when it was asked to, and as it should. */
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

  /** One thing at a time with one node. */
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

  /** Keeps what a node had under another name, in the place of what it had there before. */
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
