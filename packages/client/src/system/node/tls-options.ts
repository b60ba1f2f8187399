import type { SecureContextOptions } from 'node:tls';

import type { ClientTlsOptions } from '../security.ts';

/** The client's TLS options in the form that Node.js expects. */
export function tlsOptionsOf({ ca, cert, key }: ClientTlsOptions): SecureContextOptions {
  const given = Object.entries({ ca, cert, key }).filter(([, value]) => value !== undefined);
  const tls = Object.fromEntries(
    given.map(([name, value]) => [
      name,
      typeof value === 'string' ? value : Buffer.from(value as Uint8Array),
    ]),
  );
  // An intermediate authority in `ca` is trusted even without its root. The servers follow the same rule.
  const trust = ca === undefined ? {} : { allowPartialTrustChain: true };
  return { ...tls, ...trust };
}
