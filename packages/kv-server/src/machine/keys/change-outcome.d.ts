import type { KeyState } from '@seaworthy/client/wire';
/** What a change did, or why it was not made. */
export type ChangeOutcome = {
    readonly changed: true;
    readonly revision: number;
} | {
    readonly changed: false;
    readonly reason: 'mismatch';
    readonly current: KeyState | null;
} | {
    readonly changed: false;
    readonly reason: 'absent' | 'twice' | 'full' | 'last_version';
} | {
    readonly changed: false;
    readonly reason: 'too_large';
    readonly bytes: number;
};
//# sourceMappingURL=change-outcome.d.ts.map