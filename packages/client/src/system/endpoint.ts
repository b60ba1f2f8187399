import { invalidArgument } from '../errors.ts';
import { NATIVE_PATH } from '../wire/index.ts';

/** A server's normalized address: `http://host:port` or `https://host:port`. */
export type Endpoint = string;

const FORM = /^(?:(https?):\/\/)?(\[[0-9a-f:.]+\]|[a-z0-9._-]+):(\d{1,5})\/?$/i;

export type Scheme = 'http' | 'https';

/**
 * Parses `host:port`, `http://host:port` or `https://host:port`. An address without a scheme gets `scheme`. If that is
 * `https`, an `http://` address is refused, because the client would send its credentials there unencrypted.
 */
export function parseEndpoint(text: string, scheme: Scheme = 'http'): Endpoint {
  const match = FORM.exec(text.trim());
  const port = Number(match?.[3]);
  if (match === null || port < 1 || port > 65_535) {
    throw invalidArgument(`expected an endpoint as host:port or http://host:port, got ${quoted(text)}`);
  }
  const endpoint = `${match[1] ?? scheme}://${match[2]}:${port}`.toLowerCase();
  if (!URL.canParse(endpoint)) {
    throw invalidArgument(`expected an endpoint as host:port or http://host:port, got ${quoted(text)}`);
  }
  if (scheme === 'https' && schemeOf(endpoint) === 'http')
    throw invalidArgument(
      `${endpoint} has no TLS, although an https:// endpoint or the TLS options ask for it; leave out http://`,
    );
  return endpoint;
}

function schemeOf(url: string): Scheme {
  return /^\s*https:/i.test(url) ? 'https' : 'http';
}

/** Parses a node's peer address: `host:port` without a scheme, because peers do not speak HTTP. */
export function parsePeerAddress(text: unknown): string {
  const match = typeof text === 'string' ? FORM.exec(text.trim()) : null;
  const port = Number(match?.[3]);
  if (match === null || match[1] !== undefined || port < 1 || port > 65_535) {
    throw invalidArgument(
      `expected the address where other nodes reach the new one as host:port, got ${quoted(text)}`,
    );
  }
  return `${match[2]}:${port}`;
}

/**
 * Parses endpoints that are given as an array or separated by commas. At least one endpoint is required, and duplicates
 * are removed. All endpoints use TLS if `hasTlsOptions` is set or one of them begins with `https://`.
 */
export function parseEndpoints(endpoints: readonly string[] | string, hasTlsOptions = false): Endpoint[] {
  const texts = typeof endpoints === 'string' ? [endpoints] : endpoints;
  const parts = texts.flatMap((text) => {
    if (typeof text !== 'string') throw invalidArgument('expected endpoints to be strings');
    // The usual message would quote the password.
    if (text.includes('@')) throw invalidArgument('expected endpoints without a user and a password');
    return text.split(',').filter((part) => part.trim() !== '');
  });
  if (parts.length === 0) throw invalidArgument('expected at least one endpoint, such as 127.0.0.1:7400');
  const scheme = hasTlsOptions || parts.some((part) => schemeOf(part) === 'https') ? 'https' : 'http';
  return [...new Set(parts.map((part) => parseEndpoint(part, scheme)))];
}

/** The URL of an endpoint's native protocol. */
export function socketUrl(endpoint: Endpoint): string {
  return `${endpoint.replace(/^http/, 'ws')}${NATIVE_PATH}`;
}

/** The URL of an endpoint's status. */
export function statusUrl(endpoint: Endpoint): string {
  return `${endpoint}/v1/status`;
}

/**
 * Whether an address that a server advertised lacks TLS although `endpoints` use it. The client avoids such an
 * address, so that it does not send its credentials unencrypted.
 */
export function isDowngrade(url: string, endpoints: readonly Endpoint[]): boolean {
  return schemeOf(url) === 'http' && schemeOfAll(endpoints) === 'https';
}

/** The scheme that the endpoints of one client share. */
export function schemeOfAll(endpoints: readonly Endpoint[]): Scheme {
  return endpoints.some((endpoint) => schemeOf(endpoint) === 'https') ? 'https' : 'http';
}

/** Errors end up in logs, so they do not quote an address that may hold a password or a token. */
function quoted(text: unknown): string {
  return typeof text === 'string' && /[@?#]/.test(text)
    ? 'a URL with a user, a query or a fragment'
    : JSON.stringify(text);
}
