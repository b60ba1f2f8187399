/** Hears which keys end with which lease. */
export interface LeasedKeys {
  attach(lease: number, key: Uint8Array): void;
  detach(lease: number, key: Uint8Array): void;
}

export const NO_LEASES: LeasedKeys = { attach: () => undefined, detach: () => undefined };
