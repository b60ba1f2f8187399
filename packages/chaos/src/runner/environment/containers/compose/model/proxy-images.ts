const PROXY_IMAGE = /^(?:.*\/)?(?:nginx|haproxy|traefik|caddy)(?:[:@][^/]*)?$/;

/** Whether a service runs the image of a reverse proxy as it is. By its connections alone, an API before a connection pool looks the same. */
export function hasProxyImage({
  image,
  build,
}: {
  readonly image?: unknown;
  readonly build?: unknown;
}): boolean {
  return build === undefined && PROXY_IMAGE.test(String(image));
}
