import type { Server } from 'node:net';

import type { Address } from '@seaworthy/replica/internal';

/** Resolves when the server listens. Fails as `net.Server` does, such as with `EADDRINUSE`. */
export async function listenAt(server: Server, { host, port }: Address): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    // Omit the host for `::`. Node.js then binds `::` anyway, but falls back to `0.0.0.0` on a kernel without IPv6.
    server.listen({ host: host === '::' ? undefined : host, port }, () => {
      server.off('error', reject);
      resolve();
    });
  });
}
