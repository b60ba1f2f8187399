import { SUCCESSION_LEVEL } from '../entries/level.js';
/** Makes `revision` the oldest that can be read. Replicas below feature level 5 forget its own changes too, and all must do alike. */
export function compactAt(level, store, revision) {
    if (level >= SUCCESSION_LEVEL)
        store.compact(revision);
    else
        store.forgetBefore(revision);
}
//# sourceMappingURL=compaction.js.map