const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

/**
 * Whether the `Host` header `host` is the address that this server advertises. If it is not, the client may be outside
 * the servers' containers, or behind a tunnel or load balancer. It may then be unable to reach the other servers at
 * their advertised addresses. Returns true if either address is unknown.
 */
export function isAdvertised(host: string | undefined, advertisedUrl: string | null): boolean {
  if (host === undefined || advertisedUrl === null || !URL.canParse(advertisedUrl)) return true;
  const advertised = new URL(advertisedUrl);
  const called = `${advertised.protocol}//${host}`;
  if (!URL.canParse(called)) return true;
  const { hostname, port } = new URL(called);
  const isSameHost =
    hostname === advertised.hostname || (LOOPBACK.test(hostname) && LOOPBACK.test(advertised.hostname));
  return isSameHost && port === advertised.port;
}
