/**
 * Defences against malicious web pages, which can make a browser send requests to any address that the browser can
 * reach. Two attacks are covered: cross-site request forgery, and DNS rebinding, in which the host name of a page is
 * made to point at this server.
 */
import type { IncomingMessage } from 'node:http';

import { isOfAllowedOrigin } from '../../service/auth/caller.ts';
import { isOnLoopback, STILL_STARTING, UNKNOWN_HOST, type HostCheck } from '../shared/host-check.ts';
import { HttpError } from './http-error.ts';

const FORM_CONTENT_TYPES = /^\s*(?:$|text\/plain|application\/x-www-form-urlencoded|multipart\/form-data)/i;
/** Paths on which only browsers are refused for their `Origin`, because some other clients send that header too. */
const OPEN_PATHS = /^\/v1\/(?:kv|sessions)(?:[/?]|$)/;
const BROWSER_ENGINE = /AppleWebKit\/|Gecko\//;

/** Whether the `Origin` header names a different host than the `Host` header. */
export function isCrossOrigin({ headers: { origin, host } }: IncomingMessage): boolean {
  if (origin === undefined) return false;
  return !URL.canParse(origin) || new URL(origin).host !== host;
}

/** Returns the error for a request that a third-party web page may have caused, or null for any other request. */
export function whyBrowserRefused(request: IncomingMessage, hosts: HostCheck): HttpError | null {
  if (isCsrf(request)) return forbidden('forms of web pages of other origins are refused');
  return mayBeRebound(request, hosts) ? forbidden(UNKNOWN_HOST) : whyHostRefused(request, hosts);
}

/** Returns the error for a request whose host name is refused whoever has sent it, or null for any other request. */
export function whyHostRefused({ socket, headers }: IncomingMessage, hosts: HostCheck): HttpError | null {
  if (!hosts.refuses(socket, headers.host)) return null;
  return hosts.isProvisional ? new HttpError('busy', STILL_STARTING) : forbidden(UNKNOWN_HOST);
}

function forbidden(why: string): HttpError {
  return new HttpError('invalid_request', why, { status: 403 });
}

/** Whether the request is a cross-origin POST that a browser sends without a CORS preflight. */
function isCsrf(request: IncomingMessage): boolean {
  const { method, headers, url = '' } = request;
  if (method !== 'POST' || headers['sec-fetch-site'] === 'same-origin' || !isCrossOrigin(request))
    return false;
  // A browser may add a remembered password to a form by itself. A bearer token, however, can only come from a script
  // that has passed a preflight.
  if (isOfAllowedOrigin(request) && /^bearer /i.test(headers.authorization ?? '')) return false;
  if (!FORM_CONTENT_TYPES.test(headers['content-type'] ?? '')) return false;
  return !OPEN_PATHS.test(url) || BROWSER_ENGINE.test(headers['user-agent'] ?? '');
}

/** Whether a request that is recognisably from a browser uses a foreign host name. No server accepts such a request. */
function mayBeRebound(request: IncomingMessage, hosts: HostCheck): boolean {
  const { headers, socket } = request;
  if (!isOfBrowser(request)) return false;
  // A request from another allowed origin is not a rebinding attack, because a rebound page appears to have the
  // server's own origin.
  if (isOfAllowedOrigin(request)) return false;
  // Only pages loaded from localhost or over TLS (here through a proxy) send these headers. With TLS, the certificate
  // proves the host name.
  if (headers['sec-fetch-site'] !== undefined || headers.origin?.startsWith('https:') === true) return false;
  return hosts.mayBeRebound(socket, headers.host);
}

/**
 * Whether a request comes from a browser. Some WebSocket libraries send an `Origin` but no `User-Agent`. Such a request
 * counts as coming from a browser only on loopback, where the risk from web pages is highest.
 */
function isOfBrowser({ headers: { origin, 'user-agent': agent }, socket }: IncomingMessage): boolean {
  if (agent !== undefined && BROWSER_ENGINE.test(agent)) return true;
  return origin !== undefined && (agent !== undefined || isOnLoopback(socket));
}
