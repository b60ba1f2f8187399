import type { CommandReader, ErrorReply } from '@seaworthy/client/wire';
import type { Leases } from '../leases/leases.ts';
import { type Access } from './access.ts';
import type { AccessChange } from './changes.ts';
import type { Sender } from './sender.ts';
/** The part of the replicated state that rights depend on. */
export interface JudgedState {
    readonly access: Access;
    readonly leasedKeys: Leases;
    readonly logTime: number;
    readonly level: number;
    /** The user for whom a session was opened; undefined where there is no such session. */
    ownerOf(session: number): string | null | undefined;
}
export declare const WRONG_PASSWORD: ErrorReply;
export declare const WRONG_TOKEN: ErrorReply;
/** Why a sender may not have a command carried out; null if it may. */
export declare function whyDenied(state: JudgedState, sender: Sender, command: CommandReader): ErrorReply | null;
/** Why a sender may not make a change of access; null if it may. */
export declare function whyChangeDenied(state: JudgedState, sender: Sender, change: AccessChange): ErrorReply | null;
/** Whether a change sets a new password for `user`, and does nothing else. */
export declare function isOwnPassword(user: string | null, change: {
    readonly name: string;
    readonly password?: unknown;
    readonly roles?: unknown;
    readonly when?: unknown;
}): boolean;
export declare function lacksRoot(user: string): ErrorReply;
export declare function noSession(session: number, { user }: Sender): ErrorReply;
//# sourceMappingURL=judge.d.ts.map