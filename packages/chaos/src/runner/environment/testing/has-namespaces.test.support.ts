import { spawnSync } from 'node:child_process';

import { pathWithSbin } from '../find-program.ts';

/** Whether a user may make network namespaces with packet filters; found without the code under test. */
export function hasNamespaces(user: { readonly uid?: number; readonly gid?: number } = {}): boolean {
  const isRoot = (user.uid ?? process.getuid?.()) === 0;
  const args = [isRoot ? '-n' : '-Urn', 'sh', '-c', 'ip link add type bridge && iptables -S'];
  return spawnSync('unshare', args, { ...user, cwd: '/', env: { PATH: pathWithSbin() } }).status === 0;
}
