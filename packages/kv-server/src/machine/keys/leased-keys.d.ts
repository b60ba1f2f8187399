/** Tracks which keys are attached to which lease. */
export interface LeasedKeys {
    /** The memory that the leases and their copies of keys take, as all replicas count it. */
    readonly overheadBytes: number;
    attach(lease: number, key: Uint8Array): void;
    detach(lease: number, key: Uint8Array): void;
}
export declare const NO_LEASES: LeasedKeys;
//# sourceMappingURL=leased-keys.d.ts.map