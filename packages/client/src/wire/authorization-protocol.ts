/**
 * A web page cannot set headers on a WebSocket, and credentials in a URL would end up in logs. So a page offers a
 * second sub-protocol, whose name is this prefix followed by the value of the `Authorization` header in base64url. The
 * server never selects this sub-protocol.
 */
const PREFIX = 'seaworthy.authorization.';

/** The sub-protocol that carries the value of an `Authorization` header, which is ASCII. */
export function authorizationProtocol(authorization: string): string {
  return PREFIX + btoa(authorization).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** The `Authorization` value among the offered sub-protocols; empty, and so invalid, if it cannot be decoded. */
export function authorizationIn(protocols: readonly string[]): string | undefined {
  const encoded = protocols.find((name) => name.startsWith(PREFIX))?.slice(PREFIX.length);
  if (encoded === undefined) return undefined;
  try {
    return atob(encoded.replaceAll('-', '+').replaceAll('_', '/'));
  } catch {
    return '';
  }
}
