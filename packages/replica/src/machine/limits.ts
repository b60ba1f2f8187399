// All members must evict the same sessions and refuse the same commands. All of these limits except the first are
// therefore part of the stored format.

/** The maximum size of an encoded command. */
export const MAX_COMMAND_BYTES = 4 * 1024 * 1024;
/** The maximum size of an encoded result. */
export const MAX_RESULT_BYTES = 1024 * 1024;
/**
 * The maximum number of sessions. At this limit, a new session replaces the least recently used session, provided that
 * the old session is idle.
 */
export const MAX_SESSIONS = 10_000;
/**
 * The memory limit for the answers of all sessions. Above this limit, idle sessions lose their answers. If that does
 * not free enough memory, commands wait.
 */
export const MAX_ANSWER_BYTES = 32 * 1024 * 1024;
/**
 * A session whose answers take less than this may keep running commands until all answers take twice {@link
 * MAX_ANSWER_BYTES}.
 */
export const SMALL_SESSION_BYTES = 1024 * 1024;
/**
 * A session counts as idle after this long without use. This is half of a call's default timeout, so that a call which
 * waits for a session to become idle can succeed before it times out.
 */
export const IDLE_MS = 5_000;
/**
 * While the answers are within their memory limit, the limit is checked only once per this many commands, so that the
 * commands in between can run as one batch.
 */
export const COMMANDS_PER_CHECK = 256;
/** A session from `openSession` keeps the answers for this many of its most recent sequence numbers. */
export const SESSION_WINDOW = 1_024;
/** The highest sequence number, and the highest level. */
export const MAX_UINT32 = 0xffff_ffff;
