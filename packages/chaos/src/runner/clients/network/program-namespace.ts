import type { Socket as DatagramSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import type { Server } from 'node:net';
import { join } from 'node:path';

import type { Route } from '../../environment/environment.ts';
import { NamespaceHolder, nodeProgram } from '../../environment/local/namespaces/namespace-holder.ts';
import {
  asAdministrator,
  asRunner,
  inNewNetwork,
} from '../../environment/local/namespaces/namespace-shells.ts';
import { Forwarder } from '../../environment/proxy/forwarder.ts';
import { relayDatagrams } from '../../environment/proxy/relay-datagrams.ts';
import { readSocketTable } from '../../environment/local/socket-table.ts';
import { temporaryFolder, type TemporaryFolder } from '../../environment/process/cleanup/temporary-folder.ts';
import { readProcFile } from '../../environment/process/process-table.ts';
import { runIn, type Shell } from '../../environment/shell.ts';
import type { ListenReport, ListenRequest } from './listener-program.ts';
import { LOOPBACK } from './route-hook.ts';

const WITH_HOSTS = ['unshare', '--mount', 'sh', '-c', 'mount --no-mtab --bind "$0" /etc/hosts && exec "$@"'];

/**
 * A network namespace for client programs in any language. It has the addresses of all nodes, their names in `/etc/hosts`,
 * and the TCP ports of this computer's loopback. It needs no route to the nodes, so their engine may run in a virtual machine.
 */
export class ProgramNamespace {
  readonly #holder = new NamespaceHolder(
    inNewNetwork(nodeProgram('./listener-program', import.meta.url)),
    'ipc',
  );
  readonly #listeners: { close(): unknown }[] = [];
  #folder: TemporaryFolder | undefined;
  #lastRequest: Promise<unknown> = Promise.resolve();

  /** Rejects with the reason if namespaces cannot be created on this machine. */
  static async create(routes: readonly Route[]): Promise<ProgramNamespace> {
    if (process.platform !== 'linux') throw new Error('network namespaces exist only on Linux');
    const namespace = new ProgramNamespace();
    try {
      await namespace.#open(routes);
      return namespace;
    } catch (error) {
      await namespace.close();
      throw error;
    }
  }

  get shell(): Shell {
    const folder = this.#folder?.path;
    return asRunner(this.#holder, (argv) =>
      folder === undefined ? argv : [...WITH_HOSTS, join(folder, 'hosts'), ...argv],
    );
  }

  /** Whether a program has tried an address, a port or a name server that the namespace does not have. */
  get hasMisses(): boolean {
    const rows = readProcFile(this.#holder.pid, 'net/snmp')
      .split('\n')
      .map((line) => line.split(' '));
    return rows.some((names, at) =>
      ['OutNoRoutes', 'NoPorts', 'AttemptFails'].some(
        (name) => Number(rows[at + 1]?.[names.indexOf(name)]) > 0,
      ),
    );
  }

  async close(): Promise<void> {
    for (const listener of this.#listeners.splice(0)) listener.close();
    await this.#holder.stop();
    await this.#folder?.remove();
  }

  async #open(routes: readonly Route[]): Promise<void> {
    await this.#report();
    const addresses = new Set(routes.map(({ address }) => address).filter((address) => address !== LOOPBACK));
    const commands = [
      'link set lo up',
      ...[...addresses].map((address) => `address add ${address}/32 dev lo`),
    ];
    await runIn(asAdministrator(this.#holder), ['ip', '-batch', '-'], { input: `${commands.join('\n')}\n` });
    await this.#writeHosts(routes);
    await runIn(this.shell, ['true']);
    const listening = (readSocketTable('tcp') ?? []).filter(({ remotePort }) => remotePort === 0);
    const local = [
      ...listening.map(({ localPort }) => ({ protocol: 'tcp' as const, published: localPort })),
      ...routes,
    ];
    // The routes come last in the list, so a route replaces a local server that has the same address and port.
    const all = [...local.map((each) => ({ ...each, address: LOOPBACK, port: each.published })), ...routes];
    for (const each of new Map(
      all.map((one) => [`${one.address}:${one.port}/${one.protocol}`, one]),
    ).values())
      await this.#forward(each, each.published);
  }

  async #writeHosts(routes: readonly Route[]): Promise<void> {
    const lines = new Set(routes.flatMap(({ address, names }) => names.map((name) => `${address} ${name}`)));
    if (lines.size === 0) return;
    this.#folder = await temporaryFolder('seaworthy-clients-');
    await writeFile(
      join(this.#folder.path, 'hosts'),
      [...lines, await readFile('/etc/hosts', 'utf8')].join('\n'),
    );
  }

  async #forward(from: ListenRequest, port: number): Promise<void> {
    const target = { host: LOOPBACK, port };
    if (from.protocol === 'udp') {
      const socket = (await this.#listen(from)) as DatagramSocket;
      this.#listeners.push(socket.on('error', () => undefined));
      return relayDatagrams(socket, target);
    }
    const forwarder = new Forwarder(() => this.#listen(from) as Promise<Server>, target);
    this.#listeners.push(forwarder);
    await forwarder.open();
  }

  #listen(request: ListenRequest): Promise<unknown> {
    const listener = this.#lastRequest.then(() => {
      // A failure to send is ignored here, because the request then fails when the holder process exits.
      this.#holder.child.process.send(request, () => undefined);
      return this.#report();
    });
    this.#lastRequest = listener.catch(() => undefined);
    return listener;
  }

  async #report(): Promise<unknown> {
    const message = once(this.#holder.child.process, 'message') as Promise<[ListenReport, unknown]>;
    await this.#holder.expect(message);
    const [{ error }, listener] = await message;
    if (error !== undefined) throw new Error(error);
    return listener;
  }
}
