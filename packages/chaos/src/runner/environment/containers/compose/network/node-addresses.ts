// The network namespace of a node belongs to a container called its holder. To change the node's address, the holder
// leaves each network and joins it again. The holder keeps its network namespace, and therefore its packet filters. The
// engine moves the host names and the published ports to the new address.
import { ChaosError } from '../../../../../errors.ts';
import { runIn, type Shell } from '../../../shell.ts';
import { docker } from '../../docker/docker-cli.ts';
import type { ComposeModel } from '../model/compose-model.ts';
import { highestAddresses } from './create-networks.ts';

/**
 * The engine may give a new interface a new name, but a service's settings may refer to `eth0`. The interface is
 * therefore renamed to its former name. The name that the engine chose is saved in the interface's alias, because the
 * engine needs that name to remove the interface. Taking an interface down deletes the default route, so the script
 * restores that route.
 */
const RENAME = `set -e; PATH="$PATH:/usr/sbin:/sbin"
device_of() { ip -o address show to "$1" | cut -d' ' -f2; }
rename() {
  [ -n "$2" ] && [ "$1" != "$2" ] || return 0
  gateway=$(ip route show default | cut -d' ' -f3)
  ip link set dev "$1" down; ip link set dev "$1" name "$2" alias "$1"; ip link set dev "$2" up
  [ -z "$gateway" ] || ip route replace default via "$gateway"
}`;
/**
 * Prints the name of the interface that has the address `$1`, and restores the name that the engine gave to that
 * interface.
 */
const BEFORE = `${RENAME}
device=$(device_of "$1"); echo "$device"
rename "$device" "$(ip link show dev "$device" | sed -n 's/^ *alias //p')"`;
/** Gives the interface that has the address `$1` the name `$2`. */
const AFTER = `${RENAME}
rename "$(device_of "$1")" "$2"`;

/** The container that holds the network namespace of a node. */
export interface Holder {
  readonly id: string;
  readonly shell: Shell;
}

interface EngineEndpoint {
  readonly Aliases?: readonly string[] | null;
  readonly Links?: readonly string[] | null;
  readonly DriverOpts?: Readonly<Record<string, string>> | null;
  readonly GwPriority?: number;
  readonly IPAMConfig?: { readonly LinkLocalIPs?: readonly string[] } | null;
}

interface EngineNetwork {
  readonly IPAM: { readonly Config: readonly { readonly Subnet: string; readonly Gateway?: string }[] };
  readonly Containers?: Readonly<Record<string, { readonly IPv4Address: string }>>;
}

/** The IPv4 addresses of the nodes, which are kept in the model. */
export class NodeAddresses {
  readonly #model: ComposeModel;
  /** The addresses that nodes have left, the oldest first. */
  readonly #former = new Set<string>();
  #queue: Promise<unknown> = Promise.resolve();

  constructor(model: ComposeModel) {
    this.#model = model;
  }

  /** The node's addresses, one for each of its networks. They are known once the networks exist. */
  of(node: string): string[] {
    const attachments = Object.values(this.#model.services[node]?.networks ?? {});
    return attachments.flatMap((attachment) => attachment?.ipv4_address ?? []);
  }

  /**
   * Gives a node a new address in each of its networks. Changes run one at a time, so that two of them cannot choose
   * the same address.
   */
  change(node: string, holder: Holder): Promise<void> {
    const done = this.#queue.then(() => this.#change(node, holder));
    this.#queue = done.catch(() => undefined);
    return done;
  }

  async #change(node: string, { id, shell }: Holder): Promise<void> {
    const inspected = await docker(['container', 'inspect', '-f', '{{json .NetworkSettings.Networks}}', id]);
    const endpoints = JSON.parse(inspected) as Record<string, EngineEndpoint>;
    const moves = Object.entries(this.#model.services[node]?.networks ?? {}).map(
      async ([key, attachment]) => {
        const network = this.#model.networks?.[key]?.name ?? key;
        return { network, attachment: attachment ?? {}, to: await this.#choose(key, network) };
      },
    );
    for (const { network, attachment, to } of await Promise.all(moves)) {
      const { ipv4_address: from = '' } = attachment;
      const device = (await runIn(shell, ['sh', '-c', BEFORE, 'sh', from])).trim();
      const connect = async (address: string): Promise<void> => {
        await docker(['network', 'connect', `--ip=${address}`, ...flagsOf(endpoints[network]), network, id]);
        attachment.ipv4_address = address;
      };
      await docker(['network', 'disconnect', network, id]);
      try {
        await connect(to);
        this.#former.delete(to);
        this.#former.add(from);
      } finally {
        // A change that fails must not leave the node outside its network.
        if (attachment.ipv4_address === from) await connect(from);
        await runIn(shell, ['sh', '-c', AFTER, 'sh', attachment.ipv4_address ?? '', device]);
      }
    }
  }

  /**
   * Chooses a free address. A node's former address is reused only if the subnet is otherwise full, because a client
   * that still uses that address must get no answer.
   */
  async #choose(key: string, network: string): Promise<string> {
    const [{ IPAM: pools, Containers: members = {} }] = JSON.parse(
      await docker(['network', 'inspect', network]),
    ) as [EngineNetwork];
    const { Subnet: subnet = '', Gateway: gateway } = pools.Config[0] ?? {};
    const taken = [gateway, ...Object.values(members).map(({ IPv4Address: cidr }) => cidr.split('/')[0])];
    const free = new Set<string>();
    for (const address of highestAddresses(subnet, taken)) {
      if (!this.#former.has(address)) return address;
      free.add(address);
    }
    const oldest = [...this.#former].find((address) => free.has(address));
    if (oldest !== undefined) return oldest;
    throw new ChaosError('fault_refused', `the subnet ${subnet} of the network ${key} has no free address`);
  }
}

/** The flags of `docker network connect` that make the same endpoint again. */
function flagsOf(endpoint: EngineEndpoint = {}): string[] {
  return [
    ...(endpoint.Aliases ?? []).map((alias) => `--alias=${alias}`),
    ...(endpoint.Links ?? []).map((link) => `--link=${link}`),
    ...(endpoint.IPAMConfig?.LinkLocalIPs ?? []).map((address) => `--link-local-ip=${address}`),
    ...Object.entries(endpoint.DriverOpts ?? {}).map((option) => `--driver-opt="${option.join('=')}"`),
    ...(endpoint.GwPriority ? [`--gw-priority=${endpoint.GwPriority}`] : []),
  ];
}
