import type { KeyValueStore } from './key-value-store.ts';
/** Makes `revision` the oldest that can be read. Replicas below feature level 5 forget its own changes too, and all must do alike. */
export declare function compactAt(level: number, store: KeyValueStore, revision: number): void;
//# sourceMappingURL=compaction.d.ts.map