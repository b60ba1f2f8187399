import type { Socket } from 'node:net';

import { formatAddress } from '@seaworthy/replica/internal';

/**
 * The address of the socket's other end as `host:port`, for logs. A listener on `[::]` sees an IPv4 client at an
 * IPv4-mapped address, which is converted back to plain IPv4.
 */
export function remoteOf({
  remoteAddress = '',
  remotePort = 0,
}: Pick<Socket, 'remoteAddress' | 'remotePort'>): string {
  return formatAddress({ host: remoteAddress.replace(/^::ffff:(?=\d+\.)/, ''), port: remotePort });
}
