import type { Member } from './member-rows.ts';

/**
 * Returns the value of `--endpoints` for the example commands on the page at the URL `page`. This is normally the
 * page's own host and port. If a proxy serves the page under a path prefix, the members' own addresses are used
 * instead, because an endpoint cannot contain a path.
 */
export function endpointsOf(
  page: Pick<URL, 'protocol' | 'hostname' | 'port' | 'pathname'>,
  members: readonly Pick<Member, 'clientUrl'>[],
): string {
  if (page.pathname !== '/') {
    // The command is pasted into a shell, so nothing but a plain address may get into it.
    const urls = members.flatMap(
      ({ clientUrl }) => /^https?:\/\/[\w.:[\]-]+$/.exec(clientUrl ?? '')?.[0] ?? [],
    );
    // The client refuses a list that mixes both schemes, as the members do while TLS is being turned on.
    const secure = urls.filter((url) => url.startsWith('https:'));
    return (secure.length > 0 ? secure : urls).join(',') || 'HOST:7400';
  }
  const isTls = page.protocol === 'https:';
  return `${isTls ? 'https://' : ''}${page.hostname}:${page.port || (isTls ? 443 : 80)}`;
}
