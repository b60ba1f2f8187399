/** An etcd snapshot is damaged, or holds data that a Seaworthy store cannot represent. */
export class EtcdSnapshotError extends Error {
  override readonly name = 'EtcdSnapshotError';
}

export function damaged(what: string): EtcdSnapshotError {
  return new EtcdSnapshotError(`etcd's snapshot is damaged: ${what}`);
}
