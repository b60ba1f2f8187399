import type { PortSpec } from '../../system.ts';
import type { Service } from './compose-model.ts';
import type { ImageConfig } from './prepare-images.ts';

/** Each port costs a process of the engine. */
const MAX_PORTS = 16;

/**
 * The ports of a service by name: `client`, then names such as `tcp2380`. The clients' port is `clientPort`, else the first TCP
 * port in `ports`, in `expose`, or the lowest of the image. Empty if none is named anywhere.
 */
export function servicePorts(
  { ports = [], expose = [] }: Service,
  image: ImageConfig,
  clientPort?: number,
): Record<string, PortSpec> {
  const read = (given: string | number): PortSpec[] => {
    const [, port, protocol = 'tcp'] = /(?:^|:)(\d+)(?:-\d+)?(?:\/(tcp|udp))?$/.exec(String(given)) ?? [];
    return port === undefined ? [] : [{ port: Number(port), protocol: protocol as PortSpec['protocol'] }];
  };
  const targets = ports.map((port) =>
    typeof port === 'object' ? `${port.target}/${port.protocol ?? 'tcp'}` : port,
  );
  const ofImage = Object.keys(image.ExposedPorts ?? {}).flatMap(read);
  const all = [...[...targets, ...expose].flatMap(read), ...ofImage.toSorted((a, b) => a.port - b.port)];
  const preferred = all.filter(({ port }) => clientPort === undefined || port === clientPort);
  const client =
    preferred.find(({ protocol }) => protocol === 'tcp') ?? preferred[0] ?? read(clientPort ?? '')[0];
  if (client === undefined) return {};
  const nameOf = ({ port, protocol }: PortSpec): string => `${protocol}${port}`;
  const others = new Map(all.map((spec) => [nameOf(spec), spec]));
  others.delete(nameOf(client));
  return { client, ...Object.fromEntries([...others].slice(0, MAX_PORTS - 1)) };
}
