import { type CommandReader, type Reply } from '@seaworthy/client/wire';
import type { LoggedChange } from './changes.ts';
import { type JudgedState } from './judge.ts';
import { type Sender } from './sender.ts';
/** The reply to a command of the entry at `index` that may not be carried out while access control is on; null if it may. */
export declare function whyCommandRefused(state: JudgedState, index: number, command: CommandReader, sender: Sender | null): Reply | null;
/** The reply to a change of access that may not be made; null if it may. */
export declare function whyChangeRefused(state: JudgedState, logged: LoggedChange, sender: Sender | null): Reply | null;
//# sourceMappingURL=admit.d.ts.map