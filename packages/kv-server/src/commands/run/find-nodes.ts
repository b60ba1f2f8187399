import { lookup, resolveSrv } from 'node:dns/promises';

import { formatAddress, type Address } from '../../util/address.ts';

/**
 * Where the nodes are that a DNS name leads to: each host and port of its SRV records if it is a name of a service, such as
 * `_peers._tcp.seaworthy.example`, else each of its addresses at the port that was given.
 */
export async function findNodes({ host, port }: Address): Promise<readonly string[]> {
  if (host.startsWith('_')) {
    const records = await resolveSrv(host);
    return records.map((record) => formatAddress({ host: record.name, port: record.port })).sort();
  }
  const found = await lookup(host, { all: true });
  return [...new Set(found.map(({ address }) => formatAddress({ host: address, port })))].sort();
}
