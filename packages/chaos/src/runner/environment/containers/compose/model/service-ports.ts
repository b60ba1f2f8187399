import type { PortSpec } from '../../../system.ts';
import type { ImageConfig } from '../images/prepare-images.ts';
import type { Service } from './compose-model.ts';

/** The engine starts a process for each published port, so their number is limited. */
const MAX_PORTS = 32;
const SHORT_FORM = /(?:^|:)(?:([\d-]+):)?(\d+(?:-\d+)?)(?:\/(tcp|udp))?$/;

/** A port inside a container, and the host ports on which the compose file publishes it. */
interface Mapping extends PortSpec {
  readonly hostPorts: readonly number[];
}

/**
 * The ports of a service by name: first `client`, then names such as `tcp2380`. The client port is `clientPort` if that
 * is given. Otherwise it is the first TCP port in `ports`, or else in `expose`, or else the lowest port that the image
 * exposes. The result is empty if no port is named anywhere.
 */
export function servicePorts(
  { ports = [], expose = [] }: Service,
  image: ImageConfig,
  clientPort?: number,
): Record<string, PortSpec> {
  const ofImage = Object.keys(image.ExposedPorts ?? {}).toSorted((a, b) => parseInt(a) - parseInt(b));
  const ranges = [...ports, ...expose, ...ofImage].map(readMappings);
  // List the first port of every range first, so that one long range does not push later ports past the limit.
  const all = [...ranges.flatMap((range) => range.slice(0, 1)), ...ranges.flat()].map(
    ({ port, protocol }) => ({ port, protocol }),
  );
  const preferred = all.filter(({ port }) => clientPort === undefined || port === clientPort);
  const undeclared = clientPort === undefined ? undefined : ({ port: clientPort, protocol: 'tcp' } as const);
  const client = preferred.find(({ protocol }) => protocol === 'tcp') ?? preferred[0] ?? undeclared;
  if (client === undefined) return {};
  const others = new Map(all.map((spec) => [portName(spec), spec]));
  others.delete(portName(client));
  return { client, ...Object.fromEntries([...others].slice(0, MAX_PORTS - 1)) };
}

export function portName({ port, protocol }: PortSpec): string {
  return `${protocol}${port}`;
}

/** Reads an entry of `ports` or `expose`, which may be a range. */
export function readMappings(entry: NonNullable<Service['ports']>[number]): Mapping[] {
  const text =
    typeof entry === 'object' ? `${entry.published ?? ''}:${entry.target}/${entry.protocol ?? 'tcp'}` : entry;
  const [, published = '', targets = '', protocol = 'tcp'] = SHORT_FORM.exec(String(text)) ?? [];
  const hostPorts = expand(published);
  return expand(targets).map((port, index, { length }) => ({
    port,
    protocol: protocol as PortSpec['protocol'],
    hostPorts: length === 1 ? hostPorts : hostPorts.slice(index, index + 1),
  }));
}

function expand(range: string): number[] {
  const [first = 0, last = first] = range.split('-').map(Number);
  return first === 0
    ? []
    : Array.from({ length: Math.min(last, 65_535) - first + 1 }, (_, index) => first + index);
}
