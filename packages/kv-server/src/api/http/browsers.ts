/**
 * Defences against web pages, which can make a browser send requests to any address that it reaches: cross-site request forgery, and
 * DNS rebinding, where the name of a page comes to point at this server. Programs are not affected.
 */
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';

import { isLoopback } from '../../util/address.ts';
import { HttpError } from './http-error.ts';

const OF_FORMS = /^\s*(?:$|text\/plain|application\/x-www-form-urlencoded|multipart\/form-data)/i;
/** Programs of the first release may send any `Origin` to these. */
const OPEN_PATHS = /^\/v1\/(?:kv|sessions)(?:[/?]|$)/;
const BROWSER_ENGINE = /AppleWebKit\/|Gecko\//;
/** Names that the public DNS gives to no stranger: those without a dot, and those of domains for private use. */
const PRIVATE_NAME = /^[^.]*$|\.(?:localhost|local|internal|home\.arpa|svc)$/;

/** Whether a request names a page of another origin, as browsers do. */
export function isCrossOrigin({ headers: { origin, host } }: IncomingMessage): boolean {
  if (origin === undefined) return false;
  return !URL.canParse(origin) || new URL(origin).host !== host;
}

/** The refusal of a request that a stranger's page may have caused; null for all others. `hosts`: the public names of this server. */
export function whyBrowserRefused(request: IncomingMessage, hosts: readonly string[]): HttpError | null {
  const why = isCsrf(request)
    ? 'forms of web pages of other origins are refused'
    : mayBeRebound(request, hosts)
      ? 'web pages under this host name are refused. Use the address of the server or TLS, or add the name to --allowed-hosts'
      : null;
  return why === null ? null : new HttpError('invalid_request', why, { status: 403 });
}

/** Whether it is a change that a browser sends for any page, without asking the server or its proxy first. */
function isCsrf(request: IncomingMessage): boolean {
  const { method, headers, url = '' } = request;
  if (method !== 'POST' || headers['sec-fetch-site'] === 'same-origin' || !isCrossOrigin(request))
    return false;
  if (!OF_FORMS.test(headers['content-type'] ?? '')) return false;
  return !OPEN_PATHS.test(url) || BROWSER_ENGINE.test(headers['user-agent'] ?? '');
}

function mayBeRebound(request: IncomingMessage, hosts: readonly string[]): boolean {
  const { headers, socket } = request;
  if (!isOfBrowser(request) || 'encrypted' in socket) return false;
  // Only pages that came by TLS, here through a proxy, or from localhost have these; a certificate proves the name.
  if (headers['sec-fetch-site'] !== undefined || headers.origin?.startsWith('https:') === true) return false;
  const name = hostNameIn(headers.host ?? '');
  return isIP(name) === 0 && !PRIVATE_NAME.test(name) && !hosts.some((host) => matches(host, name));
}

/** Some WebSocket libraries send an `Origin`, but no `User-Agent`; on loopback, where pages are most to be feared, that counts too. */
function isOfBrowser({ headers: { origin, 'user-agent': agent }, socket }: IncomingMessage): boolean {
  if (agent !== undefined && BROWSER_ENGINE.test(agent)) return true;
  return (
    origin !== undefined &&
    (agent !== undefined || isLoopback((socket.localAddress ?? '').replace('::ffff:', '')))
  );
}

function hostNameIn(host: string): string {
  return host
    .toLowerCase()
    .replace(/:\d*$/, '')
    .replace(/^\[|[\].]$/g, '');
}

function matches(pattern: string, name: string): boolean {
  const allowed = pattern.toLowerCase().replace(/\.$/, '');
  return allowed.startsWith('*') ? name.endsWith(allowed.slice(1)) : allowed === name;
}
