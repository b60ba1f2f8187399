import { writeFileSync, chmodSync } from 'node:fs';
import { join } from 'node:path';

import { ChaosError } from '../../../errors.ts';
import type { Bypass } from '../environment.ts';
import { findBypasses } from './bypasses.ts';
import { ClosedConnections, type ForeignPorts } from './closed-connections.ts';
import { readConnectionLogs } from './connection-logs.ts';
import type { LocalNetworkOptions } from './local-network.ts';
import { listSockets, type NodeSocket } from './node-sockets.ts';

/** Looks for connections that bypass the proxies, using everything that this computer can report about the nodes. */
export class BypassSearch {
  readonly #options: LocalNetworkOptions;
  readonly #listens: (node: string) => Promise<boolean>;
  readonly #list: typeof listSockets;
  /** The TCP ports of each node, the clients' port first. */
  readonly #ports = new Map<string, readonly number[]>();
  /** The connection log of each node that is a Node.js program. */
  readonly #logs = new Map<string, string>();
  /** Only for programs that keep no connection log. */
  readonly #closed: ClosedConnections | undefined;
  #isCut = false;
  #uncertainty: string | undefined;

  constructor(
    options: LocalNetworkOptions,
    listens: (node: string) => Promise<boolean>,
    foreign: ForeignPorts,
    list: typeof listSockets = listSockets,
  ) {
    this.#options = options;
    this.#list = list;
    this.#listens = listens;
    if (options.system.runtime !== 'node') this.#closed = new ClosedConnections(foreign);
  }

  add(node: string, ports: readonly number[]): void {
    this.#ports.set(node, ports);
    if (this.#options.system.runtime !== 'node') return;
    const file = join(this.#options.scratch, `${node}.connections`);
    writeFileSync(file, '');
    // The node may run as another user.
    chmodSync(file, 0o666);
    this.#logs.set(node, file);
  }

  /** The environment variables that a node needs for `connection-log.cjs`. */
  variables(node: string): Readonly<Record<string, string>> {
    const file = this.#logs.get(node);
    return file === undefined ? {} : { CHAOS_CONNECTION_LOG: file };
  }

  /** To be called when links are cut or healed. */
  setCut(isCut: boolean): void {
    if (isCut && !this.#isCut) this.#closed?.reset();
    this.#isCut = isCut;
  }

  /** Throws `environment_failed` with the reason if it finds no bypass, but cannot rule one out. */
  async find(): Promise<readonly Bypass[]> {
    const logged = this.#logs.size === 0 ? undefined : await readConnectionLogs(this.#logs);
    if (logged !== undefined && logged.bypasses.length > 0) return logged.bypasses;
    // Try twice, because a node may start or exit while its sockets are being listed.
    const sockets = await this.#listSockets().catch(() => this.#listSockets());
    if (sockets === undefined && logged?.isComplete !== true)
      throw new ChaosError('environment_failed', "the nodes' sockets cannot be listed without /proc or lsof");
    const bypasses = findBypasses(sockets ?? []);
    if (bypasses.length === 0) await this.#checkClosed();
    return bypasses;
  }

  stop(): void {
    this.#closed?.stop();
  }

  async #listSockets(): Promise<readonly NodeSocket[] | undefined> {
    const nodes = [...this.#ports.keys()];
    const sockets = await this.#list(new Map(nodes.map((id) => [id, this.#options.pidsOf(id)])));
    if (sockets === undefined) return undefined;
    for (const [node, [port]] of this.#ports) {
      const isListed = sockets.some((socket) => socket.node === node && socket.localPort === port);
      if (!isListed && port !== undefined && (await this.#listens(node)))
        throw new ChaosError(
          'environment_failed',
          `the runner cannot see the process that listens on the port of ${node}`,
        );
    }
    return sockets;
  }

  /**
   * Looks for direct connections that have already closed. The clients' port is left out, since a client may be a
   * separate program.
   */
  async #checkClosed(): Promise<void> {
    for (const [node, [, ...ports]] of this.#isCut ? this.#ports : []) {
      const port = await this.#closed?.find(ports);
      if (port !== undefined)
        this.#uncertainty ??= `a process other than the runner, perhaps a node, connected to ${node} directly at port ${port}`;
    }
    if (this.#uncertainty !== undefined) throw new ChaosError('environment_failed', this.#uncertainty);
  }
}
