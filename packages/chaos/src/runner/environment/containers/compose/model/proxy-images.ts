const PROXY_IMAGE = /^(?:.*\/)?(?:nginx|haproxy|traefik|caddy)(?:[:@][^/]*)?$/;

/**
 * Whether a service runs the unmodified image of a reverse proxy. Connections alone cannot identify a proxy, because an
 * API in front of a connection pool looks the same.
 */
export function hasProxyImage({
  image,
  build,
}: {
  readonly image?: unknown;
  readonly build?: unknown;
}): boolean {
  return build === undefined && PROXY_IMAGE.test(String(image));
}
