/** A snapshot of etcd that is damaged, or that holds what a Seaworthy store cannot. */
export class EtcdSnapshotError extends Error {
  override readonly name = 'EtcdSnapshotError';
}

export function damaged(what: string): EtcdSnapshotError {
  return new EtcdSnapshotError(`etcd's snapshot is damaged: ${what}`);
}
