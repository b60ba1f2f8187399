import type { CommandReader, Reply } from '@seaworthy/client/wire';
import type { KeyValueStore } from './keys/key-value-store.ts';
/** Applies a command that changes a single key, where a value may have `valueBytes`. */
export declare function changeKey(store: KeyValueStore, command: CommandReader, valueBytes: number): Reply;
//# sourceMappingURL=change-key.d.ts.map