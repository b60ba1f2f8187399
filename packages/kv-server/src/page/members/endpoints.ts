import type { Member } from './member-rows.ts';

/**
 * The `--endpoints` of a command that is shown at the URL `page`. An endpoint must have a port and cannot have a path.
 * If the page is served under a proxy's path prefix, the members' own addresses are therefore used instead.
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
    return urls.join(',') || 'HOST:7400';
  }
  const isTls = page.protocol === 'https:';
  return `${isTls ? 'https://' : ''}${page.hostname}:${page.port || (isTls ? 443 : 80)}`;
}
