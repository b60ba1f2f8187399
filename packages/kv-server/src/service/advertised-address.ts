const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

/**
 * Whether a client that calls this server `host`, as its `Host` header has it, uses the address that the server advertises. One
 * that does not lives where the other servers' advertised addresses may not work either: outside of their containers, behind
 * a tunnel or a balancer. Where one of the two is not known, nothing speaks against it.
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
