import type { ErrorReply } from '@seaworthy/client/wire';
import { type Access } from './access.ts';
import type { AccessChange } from './changes.ts';
export declare const LOCKED_OUT: ErrorReply;
/** Whether access control would be on after a change at log time `now`, and the change leaves no root a password or a token. */
export declare function locksOut(access: Access, change: AccessChange, now: number): boolean;
//# sourceMappingURL=last-root.d.ts.map