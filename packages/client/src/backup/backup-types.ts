// The library's public types refer to the types in this file, so it must compile without the Node.js types.

/** The metadata at the start of a backup file. */
export interface BackupHeader {
  readonly cluster: string;
  /**
   * Distinguishes the cluster from any other of the same name, as `Members.identity` does. A backup without this field
   * does not say.
   */
  readonly identity?: string;
  /** Milliseconds since 1970. */
  readonly createdAt: number;
  readonly revision: number;
  readonly keys: number;
  /** The release of the server that wrote the state. */
  readonly release: string;
  /**
   * True if the backup may lack writes that were acknowledged before it began. A backup without this
   * field does not say.
   */
  readonly possiblyStale?: boolean;
  /**
   * The server and backup id that the file came from, and the log index of the state. An interrupted backup resumes
   * there if the cluster is still at that index.
   */
  readonly source?: { readonly endpoint: string; readonly id: string; readonly index?: number };
  /** The salt, in base64. Null if the backup is not encrypted. */
  readonly salt: string | null;
}

/**
 * The secret that encrypts a backup: text, or the bytes of a key file. Leading and trailing white space in text is
 * ignored.
 */
export type BackupKey = string | Uint8Array;
