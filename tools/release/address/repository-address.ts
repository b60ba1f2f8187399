import { spawnSync } from 'node:child_process';

/**
 * The web address of the repository that `checkout` comes from. It is taken from GitHub's environment variables, or
 * else from git's origin. `null` if neither gives an address.
 */
export function repositoryAddress(checkout: string, env: NodeJS.ProcessEnv = process.env): string | null {
  const { GITHUB_SERVER_URL: server = '', GITHUB_REPOSITORY: name = '' } = env;
  if (server !== '' && name !== '') return `${server}/${name}`;
  const { status, stdout } = spawnSync('git', ['remote', 'get-url', 'origin'], {
    cwd: checkout,
    encoding: 'utf8',
  });
  return status === 0 ? webAddressOf(stdout.trim()) : null;
}

/** The web address of a git remote, without its credentials; `null` for a local path. */
export function webAddressOf(remote: string): string | null {
  // `user@host:path` is short for SSH, but a single letter before the colon is a Windows drive.
  const url = remote.replace(/^([^/:]{2,}):(?!\/\/)\/?(?=[^@]*$)/, 'ssh://$1/');
  if (!/^(?:https?|ssh|git):\/\//.test(url) || !URL.canParse(url)) return null;
  const { protocol, origin, hostname, pathname } = new URL(url);
  return `${protocol.startsWith('http') ? origin : `https://${hostname}`}${pathname.replace(/(?:\.git)?\/*$/, '')}`;
}

/** The page that shows `path`, which is relative to the root of the repository. */
export function fileAddress(repository: string, path: string): string {
  return `${repository}/blob/main/${path}`;
}
