import dns, { type LookupAddress } from 'node:dns';
import { request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import type { LookupFunction, TcpNetConnectOpts } from 'node:net';
import type { SecureContextOptions } from 'node:tls';

import { onAbort } from '../../util/abort.ts';
import { AddressChooser } from '../address-chooser.ts';
import { realClock } from './real-clock.ts';

/**
 * By default, Node.js abandons each address of a host name after 250 ms, except the last address. A distant server
 * could then be reached only at its last address, which may be of an IP version that this machine cannot route. So each
 * attempt gets more time.
 */
const ATTEMPT_MS = 500;

/**
 * Bun cannot use the option `lookup`. Its WebSocket ignores the option, and does not check the name in a certificate if
 * it is given an IP address instead. Its `http` module crashes if the option is set.
 */
const HAS_LOOKUP = process.versions['bun'] === undefined;

interface DenoGlobal {
  readonly permissions?: { querySync?(permission: { name: 'net' }): { readonly state: string } };
}

/** Deno's `--allow-net=HOST` does not cover the addresses of that host, unless Deno looks them up itself. */
function mayConnectByAddress(): boolean {
  const access = (globalThis as { Deno?: DenoGlobal }).Deno?.permissions?.querySync?.({ name: 'net' });
  return access === undefined || access.state === 'granted';
}

/** The probes use real sockets, whichever clock the client was given. */
const clock = realClock();

type ConnectOptions = Pick<TcpNetConnectOpts, 'autoSelectFamilyAttemptTimeout' | 'lookup'>;

/**
 * Returns the options for one connection to `url`, which `signal` aborts. The options resolve a host name to a healthy
 * node. The name stays in the URL, and so in the `Host` header and in the check of the certificate.
 */
export function connectOptions(
  tls: SecureContextOptions,
): (url: string, signal: AbortSignal) => ConnectOptions {
  if (!HAS_LOOKUP) return () => ({});
  if (!mayConnectByAddress()) return () => ({ autoSelectFamilyAttemptTimeout: ATTEMPT_MS });
  const choosers = new Map<string, AddressChooser>();
  const choose = async (url: string, addresses: LookupAddress[], signal: AbortSignal) => {
    const readiness = new URL('/readyz', url.replace(/^ws/, 'http'));
    const chooser = choosers.get(readiness.host) ?? new AddressChooser(clock);
    choosers.set(readiness.host, chooser);
    const chosen = await chooser.choose(addresses, (at, over) => isReady(readiness, at, tls, over), signal);
    // If no address has answered, all of them are returned, so that the connection attempt itself produces a meaningful
    // error.
    return chosen === undefined ? addresses : [chosen];
  };
  return (url, signal) => ({
    autoSelectFamilyAttemptTimeout: ATTEMPT_MS,
    lookup: (hostname, options, done) =>
      dns.lookup(hostname, { ...options, all: true }, (error, addresses) => {
        if (error !== null) done(error, []);
        else if (addresses.length < 2) lookupOf(addresses)(hostname, options, done);
        else void choose(url, addresses, signal).then((chosen) => lookupOf(chosen)(hostname, options, done));
      }),
  });
}

/**
 * The callback is deferred, as in `dns.lookup`. Otherwise a connection that fails at once would emit its error before
 * the listeners are attached.
 */
function lookupOf(addresses: LookupAddress[]): LookupFunction {
  const { address, family } = addresses[0] as LookupAddress;
  return (_hostname, { all }, done) =>
    clock.defer(() => (all === true ? done(null, addresses) : done(null, address, family)));
}

function isReady(
  url: URL,
  at: LookupAddress,
  tls: SecureContextOptions,
  signal: AbortSignal,
): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const send = url.protocol === 'https:' ? requestHttps : requestHttp;
    const request = send(url, { ...tls, agent: false, lookup: lookupOf([at]) }, (response) =>
      resolve(response.on('error', reject).resume().statusCode === 200),
    );
    onAbort(signal, () => request.destroy());
    request.on('error', reject).end();
  });
}
