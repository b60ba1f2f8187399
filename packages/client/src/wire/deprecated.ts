import type { IdempotencyKey } from './command.ts';
import { FRAME_FORWARD } from './frame.ts';
import type { ErrorReply } from './reply.ts';

/** @deprecated Use {@link ErrorReply}. */
export type Refusal = ErrorReply;

/** @deprecated Use {@link IdempotencyKey}. */
export type SessionMark = IdempotencyKey;

/** @deprecated Use {@link FRAME_FORWARD}. */
export const FRAME_PASS_ON: typeof FRAME_FORWARD = FRAME_FORWARD;
