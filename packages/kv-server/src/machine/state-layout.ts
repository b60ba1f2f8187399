/** Tuning of the layout in memory and in snapshots. It does not affect the replicated state. */
export interface StateLayout {
  /** The bytes that replaced or deleted values may always take, however little else is stored. Default 16 MiB. */
  readonly spareBytes?: number;
  /** Snapshots are written in chunks of about this many bytes. Default 256 KiB. */
  readonly chunkBytes?: number;
}
