import { formatAddress, isWildcard, type Address } from '@seaworthy/replica/internal';

/** Replaces a wildcard host, which peers cannot connect to, with the host name. */
export function reachable({ host, port }: Address, hostname: string): Address {
  return { host: isWildcard(host) ? hostname : host, port };
}

/** The client URL for a listen address. A wildcard host is replaced with the node's host in `--cluster`. */
export function derivedUrl(
  scheme: 'http' | 'https',
  { host, port }: Address,
  self: Address | undefined,
  hostname: string,
): string {
  const where = isWildcard(host) && self !== undefined ? { host: self.host, port } : { host, port };
  return `${scheme}://${formatAddress(reachable(where, hostname))}`;
}
