import { ChaosError, messageOf } from '../../../../../errors.ts';
import { settleAll } from '../../../controls/network/settle-all.ts';
import { docker, dockerQuietly } from '../../docker/docker-cli.ts';
import { howToAllow } from '../isolation/allow-outside.ts';
import { egressScript, LIST_BLOCKED, NAME_SERVER, readBlocked } from '../isolation/egress-filter.ts';
import {
  dependenciesOf,
  type ComposeModel,
  type Service,
  type ServiceContainer,
} from '../model/compose-model.ts';
import type { Subnet } from './create-networks.ts';

// A container's own network namespace exists only once its program runs, which is too late for a packet filter, and each
// restart makes a new one. So each service joins the namespace of a holder: an idle container, like the pause container of
// a Kubernetes pod, which has the service's names, addresses and ports for the whole run.

/** The fields that configure a network namespace. They are moved from a service to its holder. */
export const NETWORK_FIELDS: readonly string[] = [
  ...['networks', 'ports', 'expose', 'links', 'hostname', 'domainname', 'mac_address'],
  ...['extra_hosts', 'dns', 'dns_opt', 'dns_search'],
];
const SHOWN_DESTINATIONS = 5;

/**
 * Returns a compose project that contains a holder for each service that has networks. Each holder has the same name as
 * its service.
 */
export function holdersOf(model: ComposeModel, image: string, labels: Record<string, string>): ComposeModel {
  const holdersBefore = (service?: Service): string[] =>
    Object.keys(dependenciesOf(service)).flatMap((name) =>
      model.services[name]?.networks ? name : holdersBefore(model.services[name]),
    );
  const hasFreeAddress = ({ networks = {} }: Service): boolean =>
    Object.values(networks).some((one) => !one?.ipv4_address);
  const holderOf = (service: Service): Service => ({
    ...Object.fromEntries(Object.entries(service).filter(([field]) => NETWORK_FIELDS.includes(field))),
    image,
    labels,
    cap_add: ['NET_ADMIN', 'NET_RAW'],
    stop_signal: 'SIGKILL',
    healthcheck: { disable: true },
    logging: { driver: 'json-file' },
    // The shell reaps orphaned processes that the runner's commands leave behind.
    entrypoint: ['sh', '-c', 'sleep 2147483647 & wait'],
    links: (service.links ?? []).filter((link) => model.services[link.replace(/:.*/, '')]?.networks),
    // Start the holders in dependency order. Otherwise the engine could assign a service's fixed address to another
    // service that depends on it.
    depends_on: Object.values(model.services).some(hasFreeAddress)
      ? [...new Set(holdersBefore(service))]
      : [],
    // Sockets in TIME_WAIT would prevent a restarted server that does not use SO_REUSEADDR from binding its port.
    sysctls: { 'net.ipv4.tcp_max_tw_buckets': '0', ...sysctlsOf(service, true) },
  });
  const services = Object.entries(model.services).filter(([, { networks }]) => networks !== undefined);
  return {
    services: Object.fromEntries(services.map(([name, service]) => [name, holderOf(service)])),
    networks: model.networks ?? {},
  };
}

/**
 * Returns the model with each service in the namespace of its holder. Docker passes on the holder's host name
 * automatically, but Podman does not.
 */
export function joinHolders(
  model: ComposeModel,
  holders: readonly ServiceContainer[],
  isPodman: boolean,
): ComposeModel {
  const services = { ...model.services };
  for (const { service: name, id } of holders) {
    const service = services[name] ?? {};
    const linked = (service.links ?? []).map((link) => link.replace(/:.*/, ''));
    services[name] = {
      ...Object.fromEntries(Object.entries(service).filter(([field]) => !NETWORK_FIELDS.includes(field))),
      ...(isPodman && { hostname: service['hostname'] ?? id.slice(0, 12) }),
      network_mode: `container:${id}`,
      sysctls: sysctlsOf(service, false),
      depends_on: { ...dependenciesOf({ depends_on: linked }), ...dependenciesOf(service) },
    };
  }
  return { ...model, services, networks: {} };
}

/**
 * Installs the egress filter in each holder. Throws `environment_unavailable` if the kernel does not support packet
 * filters.
 */
export async function confine(
  holders: readonly ServiceContainer[],
  subnets: readonly Subnet[],
): Promise<void> {
  await settleAll(
    holders.map(async ({ service, id }) => {
      await docker(['exec', id, 'sh', '-c', egressScript(subnets)]).catch((cause: unknown) => {
        const text = `the packet filter that keeps the service ${service} inside the run could not be installed (${messageOf(cause)}); ${howToAllow(service)}`;
        throw new ChaosError('environment_unavailable', text, { cause });
      });
    }),
  );
}

/** A sentence for each service whose filter has refused a packet. `hasMoved`: whether a service has changed its address. */
export async function describeBlocked(
  holders: readonly ServiceContainer[],
  subnets: readonly Subnet[],
  hasMoved = false,
): Promise<string[]> {
  const sentences = holders.map(async ({ service, id }) => {
    const all = readBlocked(await dockerQuietly(['exec', id, 'sh', '-c', LIST_BLOCKED]), subnets);
    // While a service changes its address, the engine cannot resolve its name and asks an outside name server. Those
    // blocked queries are not reported.
    const blocked = all.filter((what) => !hasMoved || !what.startsWith(NAME_SERVER));
    if (blocked.length === 0) return [];
    const shown = blocked.slice(0, SHOWN_DESTINATIONS).join(', ');
    return `the service ${service} was kept from reaching ${shown} outside the run; point it at a service of the file, or, ${howToAllow(service)}`;
  });
  return (await Promise.all(sentences)).flat();
}

function sysctlsOf({ sysctls = {} }: Service, ofNetwork: boolean): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(sysctls).filter(([name]) => name.startsWith('net.') === ofNetwork),
  );
}
