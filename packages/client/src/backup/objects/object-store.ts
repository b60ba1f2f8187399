import { SeaworthyError } from '../../errors.ts';

/** A file or an object that is open for reading. */
export interface StoredObject {
  readonly size: number;
  /** Returns fewer bytes only at the end of the object. */
  read(at: number, length: number): Promise<Buffer>;
  close(): Promise<void>;
}

/**
 * A directory, or a prefix in a bucket. A name may have slashes. An object appears whole or not at all, and is durable
 * once the call that wrote it has resolved.
 */
export interface ObjectStore {
  /** The path or URL of an object or folder, for messages. */
  locate(name: string): string;
  /**
   * The names directly within `folder`, in ascending order, from the first one after `after`. `folder` is empty or ends
   * with a slash, and so do the names of folders.
   */
  list(folder: string, after?: string): AsyncIterable<string>;
  has(name: string): Promise<boolean>;
  /** Reads a small object. Null if it does not exist. */
  read(name: string): Promise<Buffer | null>;
  /** Opens an object of any size. Null if it does not exist. */
  open(name: string): Promise<StoredObject | null>;
  /** Writes a small object unless the name is taken, and returns whether it did. Of two such calls, at most one wins. */
  create(name: string, bytes: Uint8Array): Promise<boolean>;
  /** Writes an object of any size, in place of one with that name. */
  write(name: string, chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void>;
  /** Does nothing if the object does not exist. */
  delete(name: string): Promise<void>;
  /** Ends the calls that are waiting for the network. */
  close(): void;
}

/** @internal An object store has refused a request (`invalid_argument`), or could not be reached (`unavailable`). */
export class ObjectStoreError extends SeaworthyError {}

const PIECE_BYTES = 1_048_576;

/** The bytes of an object, which is closed afterwards. */
export async function* piecesOf(object: StoredObject): AsyncGenerator<Buffer, void, undefined> {
  try {
    for (let at = 0; at < object.size; at += PIECE_BYTES) yield await object.read(at, PIECE_BYTES);
  } finally {
    await object.close();
  }
}
