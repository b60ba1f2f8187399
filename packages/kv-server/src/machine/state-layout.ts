/** Tuning of the layout in memory and in snapshots. It does not affect the replicated state. */
export interface StateLayout {
  /** So many bytes may be taken by values that were replaced or deleted, whatever there is besides. Default 16 MiB. */
  readonly spareBytes?: number;
  /** Snapshots are written in chunks of about so many bytes. Default 256 KiB. */
  readonly chunkBytes?: number;
}
