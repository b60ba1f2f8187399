import type { SnapshotStore } from '@seaworthy/core';

/** Wraps `store` so that it calls `listener` once a snapshot is written, which is before the node compacts its log. */
export function afterSnapshotWrite(store: SnapshotStore, listener: () => void): SnapshotStore {
  const write: SnapshotStore['write'] = async (meta, chunks) => {
    await store.write(meta, chunks);
    listener();
  };
  return new Proxy(store, {
    get: (target, name): unknown => {
      if (name === 'write') return write;
      const member: unknown = Reflect.get(target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
