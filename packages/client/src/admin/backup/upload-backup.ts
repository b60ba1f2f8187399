import { encodeBackup } from '../../backup/backup-file.ts';
import type { BackupHeader, BackupKey } from '../../backup/backup-types.ts';
import type { ObjectStore } from '../../backup/objects/object-store.ts';
import type { BackupCalls, Begun } from './backup-calls.ts';

export interface Upload {
  readonly store: ObjectStore;
  readonly key: BackupKey | null;
  readonly serializable: boolean;
  /** Returns the name of the object, once the server has captured its state. */
  readonly prepare: (begun: Begun) => Promise<string>;
  readonly onProgress?:
    ((progress: { readonly bytes: number; readonly revision: number }) => void) | undefined;
}

/** Streams a backup from a server into an object store. It needs no disk, and memory for only a few pieces. */
export async function uploadBackup(calls: BackupCalls, upload: Upload): Promise<BackupHeader> {
  const begun = await calls.begin(upload.serializable);
  async function* pieces(): AsyncIterable<Uint8Array> {
    for (let [number, bytes] = [0, 0]; ; number++) {
      const piece = await calls.read(begun.source, number);
      if (piece === null) return;
      yield piece;
      bytes += piece.length;
      upload.onProgress?.({ bytes, revision: begun.revision });
    }
  }
  try {
    const name = await upload.prepare(begun);
    const { header, bytes } = encodeBackup(begun, upload.key, pieces());
    await upload.store.write(name, bytes);
    return header;
  } finally {
    await calls.end(begun.source);
  }
}
