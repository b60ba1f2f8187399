// All members must evict sessions and refuse commands alike. So these limits, except the first, are part of the stored
// format.

/** The longest encoded command. */
export const MAX_COMMAND_BYTES = 4 * 1024 * 1024;
/** The longest encoded result. */
export const MAX_RESULT_BYTES = 1024 * 1024;
/** With this many sessions, a new one replaces the least recently used session, provided that session is idle. */
export const MAX_SESSIONS = 10_000;
/**
 * The memory for the answers of all sessions. Beyond it, idle sessions lose their answers, and if that is not enough,
 * commands wait.
 */
export const MAX_ANSWER_BYTES = 32 * 1024 * 1024;
/** A session whose answers take less than this may continue until all answers take twice {@link MAX_ANSWER_BYTES}. */
export const SMALL_SESSION_BYTES = 1024 * 1024;
/**
 * A session is idle after this long without use. This is half of a call's default timeout, so that a call which waits
 * for an idle session can succeed before it times out.
 */
export const IDLE_MS = 5_000;
/**
 * While there is room, the memory of answers is checked only once per this many commands, so that the commands in
 * between can run as one batch.
 */
export const COMMANDS_PER_CHECK = 256;
/** A session from `openSession` keeps the answers for this many of its most recent sequence numbers. */
export const SESSION_WINDOW = 1_024;
/** The highest sequence number, and the highest level. */
export const MAX_UINT32 = 0xffff_ffff;
