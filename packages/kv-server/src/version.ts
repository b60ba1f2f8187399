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

/**
 * The etcd version that the server reports. Clients use it to decide which features to enable, and kubeadm and the Go
 * client's `RejectOldCluster` refuse old versions.
 */
export const ETCD_VERSION = '3.6.6';

/** The version that the server reports for the cluster and its storage, which has no patch level in etcd. */
export const ETCD_CLUSTER_VERSION = '3.6.0';
