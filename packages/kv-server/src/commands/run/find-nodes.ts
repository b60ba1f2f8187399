import { lookup, resolveSrv } from 'node:dns/promises';

import { type Address, formatAddress } from '@seaworthy/replica/internal';

/**
 * DNS discovery. A service name such as `_peers._tcp.seaworthy.example` resolves to the hosts and ports of
 * its SRV records; any other name resolves to its addresses, with the given port.
 */
export async function findNodes({ host, port }: Address): Promise<readonly string[]> {
  if (host.startsWith('_')) {
    const records = await resolveSrv(host);
    return records.map((record) => formatAddress({ host: record.name, port: record.port })).sort();
  }
  const found = await lookup(host, { all: true });
  return [...new Set(found.map(({ address }) => formatAddress({ host: address, port })))].sort();
}
