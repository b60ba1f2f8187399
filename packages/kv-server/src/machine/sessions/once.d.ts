import type { Reply, IdempotencyKey } from '@seaworthy/client/wire';
import type { Settings } from '../entries/settings.ts';
import type { Session } from './session.ts';
import type { Sessions } from './sessions.ts';
/**
 * Deduplicates a session's write (thesis §6.3). Returns the remembered reply for a retry, or a refusal. For a
 * new write it returns the session, which must then remember the answer.
 */
export declare function answerOrSession(sessions: Sessions, { session: id, sequence, floor }: IdempotencyKey, now: number, settings: Settings): Reply | Session;
//# sourceMappingURL=once.d.ts.map