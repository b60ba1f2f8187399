/** Tracks which keys are attached to which lease. */
export interface LeasedKeys {
  /** The memory that the leases and their copies of keys take. It is computed in the same way on all replicas. */
  readonly overheadBytes: number;
  attach(lease: number, key: Uint8Array): void;
  detach(lease: number, key: Uint8Array): void;
}

export const NO_LEASES: LeasedKeys = { overheadBytes: 0, attach: () => undefined, detach: () => undefined };
