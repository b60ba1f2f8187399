// The library's types mention these, so this file must compile without the types of Node.js.

/** The metadata at the start of a backup file. */
export interface BackupHeader {
  readonly cluster: string;
  /** Milliseconds since 1970. */
  readonly createdAt: number;
  readonly revision: number;
  readonly keys: number;
  /** The release of the server that wrote the state. */
  readonly release: string;
  /**
   * True if the backup may lack writes that were acknowledged before it began. Absent in backups of
   * older releases.
   */
  readonly possiblyStale?: boolean;
  /** The server and backup id that the file came from; an interrupted backup resumes there. */
  readonly source?: { readonly endpoint: string; readonly id: string };
  /** Base64; null where the backup is not encrypted. */
  readonly salt: string | null;
}

/** The secret that encrypts a backup: text, or the bytes of a key file. White space around text does not count. */
export type BackupKey = string | Uint8Array;
