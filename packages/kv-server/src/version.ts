import { readFileSync } from 'node:fs';

declare const SEAWORTHY_VERSION: string | undefined;

/** The release of this package. A bundle has the version inlined, because there is no manifest beside a bundle. */
export const VERSION: string =
  typeof SEAWORTHY_VERSION === 'string' ? SEAWORTHY_VERSION : versionOf('../package.json');

function versionOf(manifest: string): string {
  const { version } = JSON.parse(readFileSync(new URL(manifest, import.meta.url), 'utf8')) as {
    version: string;
  };
  return version;
}

/** The etcd version that the server reports. Clients use it to decide which features to enable. */
export const ETCD_VERSION = '3.6.6';

/** The first feature level at which the store behaves as {@link ETCD_VERSION}. */
const ETCD_LEVEL = 5;

/**
 * The etcd versions to report at a feature level. While a member with an older release holds the level back, the
 * versions are those that the older release reports. Level 1 is an exception, because a node that has applied nothing
 * yet is also at that level. Such a node reports the current version, because a client may remember the answer.
 */
export function etcdVersionsAt(level: number): { readonly server: string; readonly cluster: string } {
  return level > 1 && level < ETCD_LEVEL
    ? { server: '3.4.31', cluster: '3.4.0' }
    : { server: ETCD_VERSION, cluster: '3.6.0' };
}
