/** Tuning of the layout in memory and in snapshots. It does not affect the replicated state. */
export interface StateLayout {
  /**
   * The number of bytes that replaced or deleted values may always occupy, however little other data is stored. The
   * default is 16 MiB.
   */
  readonly spareBytes?: number;
  /** Snapshots are written in chunks of about this many bytes. Default 256 KiB. */
  readonly chunkBytes?: number;
}
