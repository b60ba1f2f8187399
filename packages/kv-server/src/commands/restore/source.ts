import type { Storage } from '@seaworthy/storage-fs';

import type { Point } from '../archive/point.ts';
import type { FirstNode, Successor } from './write-successor.ts';

export interface SourceOptions {
  /** A backup or an archive, which may be in S3, or a snapshot of etcd. */
  readonly file: string;
  /** The point of an archive to restore. Default: its end. */
  readonly point?: Point | undefined;
  /** The secret of an encrypted backup. */
  readonly key: Uint8Array | null;
  /** The minimum gap between the file's revision and new revisions. */
  readonly skip: number;
  readonly keepsAccess: boolean;
  /** Accepts a database of etcd that has no hash at its end. */
  readonly skipsHashCheck?: boolean;
  /** Whether to prevent the renewal of etcd's leases, as is always done for the leases of a backup. */
  readonly endsLeases?: boolean;
}

/** The content of a file that was read and checked completely. */
export interface Source {
  /** Such as "2 keys at revision 4 of the cluster seaworthy". */
  readonly summary: string;
  /** Further lines that describe the file's content. */
  readonly details: readonly string[];
  readonly warnings: readonly string[];
  /** When the file was saved, in milliseconds since 1970. */
  readonly writtenAt: number;
  /** An upper bound on the revisions, lease ids and session ids that had been issued when the file was saved. */
  readonly highestNumber: number;
  /** The offset that the file's clients add to the store's revisions: 1 for etcd, otherwise 0. */
  readonly revisionOffset: number;
  /** Initializes empty storage as the only member of a new cluster. */
  readonly write: (storage: Storage, node: FirstNode) => Promise<Successor>;
}
