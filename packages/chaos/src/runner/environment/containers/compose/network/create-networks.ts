import { ChaosError, messageOf } from '../../../../../errors.ts';
import { docker } from '../../docker/docker-cli.ts';
import { labelFlags } from '../../docker/labels.ts';
import type { Attachment, ComposeModel, Network } from '../model/compose-model.ts';

const ATTEMPTS = 5;

export interface Subnet {
  readonly cidr: string;
  /** The address of the engine's machine in this subnet. */
  readonly gateway: string;
}

/**
 * Creates the networks of the model for this run alone, and gives each node a fixed address in each of its networks.
 * All are IPv4 bridges, so that every packet can be cut.
 */
export async function createNetworks(
  model: ComposeModel,
  nodes: readonly string[],
  runId: string,
): Promise<Subnet[]> {
  const subnets: Subnet[] = [];
  const declared = model.networks ?? {};
  const networksOf = (service: string): string[] => Object.keys(model.services[service]?.networks ?? {});
  // The engine publishes no ports for a container whose networks are all internal, so the first network of such a node
  // is not created as internal.
  const opened = nodes.map(networksOf).filter((keys) => keys.every((key) => declared[key]?.internal));
  const own: Record<string, Network> = {};
  for (const key of new Set(Object.keys(model.services).flatMap(networksOf))) {
    const network = declared[key] ?? {};
    const name = `seaworthy-${runId}-net${Object.keys(own).length}`;
    const closed = opened.some(([first]) => first === key)
      ? ['--opt', 'com.docker.network.bridge.enable_ip_masquerade=false']
      : ['--internal'];
    const flags = [...labelFlags(runId), ...(network.internal ? closed : []), name];
    const pool = network.ipam?.config?.find(({ subnet }) => subnet?.includes('.'));
    const subnet = await (pool === undefined ? createInFreeSubnet(flags) : createIn(pool, flags)).catch(
      (cause: unknown) => {
        const advice = /overlap/i.test(messageOf(cause))
          ? `; its subnet ${pool?.subnet ?? ''} is in use, perhaps by your own copy of this project: take that project down first`
          : '';
        const text = `the network ${key} cannot be created: ${messageOf(cause)}${advice}`;
        throw new ChaosError('environment_failed', text, { cause });
      },
    );
    const attachmentOf = (service: string): Attachment[] =>
      [model.services[service]?.networks?.[key] ?? []].flat();
    const attachments = Object.keys(model.services).flatMap(attachmentOf);
    for (const attachment of attachments) delete attachment.ipv6_address;
    const free = highestAddresses(subnet.cidr, [
      subnet.gateway,
      ...attachments.map((each) => each.ipv4_address),
    ]);
    for (const attachment of nodes.flatMap(attachmentOf)) {
      const address = attachment.ipv4_address ?? free.next().value;
      if (address === undefined)
        throw new ChaosError(
          'bad_arguments',
          `the subnet ${subnet.cidr} has too few addresses for the nodes`,
        );
      attachment.ipv4_address = address;
    }
    own[key] = { name, external: true };
    subnets.push(subnet);
  }
  model.networks = own;
  return subnets;
}

async function createIn(
  { subnet = '', gateway: given, ip_range: range }: { subnet?: string; gateway?: string; ip_range?: string },
  flags: readonly string[],
): Promise<Subnet> {
  // This is the gateway that the engine would choose. It is computed here because not every engine reports it.
  const gateway = given ?? toAddress(Math.max(rangeOf(subnet).first + 1, rangeOf(range ?? subnet).first));
  const more = ['--gateway', gateway, ...(range ? ['--ip-range', range] : [])];
  await docker(['network', 'create', '--subnet', subnet, ...more, ...flags]);
  return { cidr: subnet, gateway };
}

/**
 * Lets the engine choose the subnet, since access rules such as `pg_hba.conf` expect an address from the engine's
 * pools. The engine allows fixed addresses only in an explicitly requested subnet, so the network is created, removed,
 * and created again with that subnet.
 */
async function createInFreeSubnet(flags: readonly string[]): Promise<Subnet> {
  for (let attempt = 1; ; attempt++) {
    const id = await docker(['network', 'create', ...flags]);
    const subnet = await docker(['network', 'inspect', '-f', '{{(index .IPAM.Config 0).Subnet}}', id]);
    await docker(['network', 'rm', id]);
    try {
      return await createIn({ subnet }, flags);
    } catch (error) {
      // Another process took the subnet in between.
      if (attempt === ATTEMPTS || !/overlap/i.test(messageOf(error))) throw error;
    }
  }
}

/**
 * Yields free addresses from the top of the subnet, since the engine assigns those of other containers from the bottom.
 */
export function* highestAddresses(subnet: string, taken: readonly unknown[]): Generator<string, undefined> {
  const { first, size } = rangeOf(subnet);
  for (let host = first + size - 2; host > first + 1; host--) {
    const address = toAddress(host);
    if (!taken.includes(address)) yield address;
  }
}

function rangeOf(cidr: string): { readonly first: number; readonly size: number } {
  const [base = '', bits] = cidr.split('/');
  const size = 2 ** (32 - Number(bits));
  const number = base.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
  return { first: number - (number % size), size };
}

function toAddress(number: number): string {
  return [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join('.');
}
