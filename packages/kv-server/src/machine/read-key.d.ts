import type { Answer } from '@seaworthy/client/wire';
import type { KeyValueStore } from './keys/key-value-store.ts';
/** The answer to a `get`. Its field `session` carries the lease plus one, because older servers send 0 for any lease. */
export declare function readKey(store: KeyValueStore, key: Uint8Array): Answer;
//# sourceMappingURL=read-key.d.ts.map