import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

import { LineSession } from '../../process/line-session.ts';
import { LOCAL_SHELL, runIn, type NodeHost, type Shell } from '../../shell.ts';

const ECHO_NODE = fileURLToPath(
  new URL(
    '../../../../../src/runner/environment/controls/network/echo-node.test.support.mjs',
    import.meta.url,
  ),
);
const PATH = `${process.env['PATH']}:/usr/sbin:/sbin`;

export const HAS_NAMESPACES =
  spawnSync(
    'unshare',
    ['-Urn', 'sh', '-c', 'ip link add x type bridge && iptables -S && tc qdisc && perl -e1'],
    {
      env: { PATH },
    },
  ).status === 0;

export interface Datagram {
  readonly number: number;
  readonly ms: number;
}

/**
 * Echo nodes `n1`, `n2`, … on a bridge. All are inside one user namespace, which disappears when this process exits.
 */
export class EchoCluster {
  readonly #holders: ChildProcess[] = [];
  readonly #nodes = new Map<string, { host: NodeHost; session: LineSession }>();
  #hub: Shell | undefined;

  /** Starts a node in a new namespace, at 10.9.0.`number` and fd00::`number`. `path`: a folder to search for programs first. */
  async start(id: string, number: number, path = '/nowhere'): Promise<NodeHost> {
    if (this.#hub === undefined) {
      this.#hub = enter(await this.#hold(['unshare', '-Urn']), path);
      await runIn(this.#hub, ['sh', '-ec', 'ip link add hub type bridge; ip link set hub up']);
    }
    await this.#nodes.get(id)?.session.close();
    const pid = await this.#hold(this.#hub(['unshare', '-n']));
    const cable = `ip link add v${pid} type veth peer name eth0 netns ${pid}; ip link set v${pid} master hub up`;
    await runIn(this.#hub, ['sh', '-ec', cable]);
    const [network, address] = [enter(pid, path), `10.9.0.${number}`];
    const addresses = `ip addr add ${address}/24 dev eth0; ip addr add fd00::${number}/64 dev eth0 nodad`;
    await runIn(network, ['sh', '-ec', `${addresses}; ip link set lo up; ip link set eth0 up`]);
    const host = { id, addresses: [address], network, machine: LOCAL_SHELL, pids: () => Promise.resolve([]) };
    this.#nodes.set(id, { host, session: new LineSession(id, network, [process.execPath, ECHO_NODE]) });
    await this.#ask(id, { op: 'forget' });
    return host;
  }

  /** `to`: a node or an address. */
  async send(from: string, to: string, count: number, size = 0): Promise<void> {
    await this.#ask(from, { op: 'send', to: this.#address(to), count, size });
  }

  async received(id: string): Promise<Datagram[]> {
    return (await this.#ask(id, { op: 'received' })) as Datagram[];
  }

  async forget(): Promise<void> {
    await Promise.all([...this.#nodes.keys()].map((id) => this.#ask(id, { op: 'forget' })));
  }

  /** The round trip of `size` bytes over TCP, in milliseconds. */
  async echo(from: string, to: string, size = 1): Promise<number> {
    return (await this.#ask(from, { op: 'echo', to: this.#address(to), size })) as number;
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#nodes.values()].map(({ session }) => session.close()));
    for (const holder of this.#holders) holder.kill('SIGKILL');
  }

  #address(to: string): string {
    return this.#nodes.get(to)?.host.addresses[0] ?? to;
  }

  async #ask(id: string, request: object): Promise<unknown> {
    return JSON.parse((await this.#nodes.get(id)?.session.request(JSON.stringify(request))) ?? '');
  }

  async #hold([program = '', ...args]: readonly string[]): Promise<number> {
    const holder = spawn(program, [...args, 'sh', '-c', 'echo; exec cat']);
    this.#holders.push(holder);
    await once(holder.stdout, 'data');
    return holder.pid as number;
  }
}

function enter(pid: number, path: string): Shell {
  return (argv) => [
    'nsenter',
    '-t',
    String(pid),
    '-U',
    '-n',
    '--preserve-credentials',
    'env',
    `PATH=${path}:${PATH}`,
    ...argv,
  ];
}
