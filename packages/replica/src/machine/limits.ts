// All members must evict and refuse alike, so but for the first these limits are part of the stored format.

/** The longest encoded command. */
export const MAX_COMMAND_BYTES = 4 * 1024 * 1024;
/** The longest encoded result. */
export const MAX_RESULT_BYTES = 1024 * 1024;
/** Beyond this many sessions, the one used least recently expires once it is idle. */
export const MAX_SESSIONS = 10_000;
/** Beyond this much memory for the answers of all sessions, idle sessions lose theirs, and then commands wait. */
export const MAX_ANSWER_BYTES = 32 * 1024 * 1024;
/** A session that keeps less goes on up to twice {@link MAX_ANSWER_BYTES}. */
export const SMALL_SESSION_BYTES = 1024 * 1024;
/** A session is idle after this long without use. It is half of a call's default timeout, so a call that waits for room ends. */
export const IDLE_MS = 5_000;
/** While there is room, the memory of answers is checked only once per this many commands, which can therefore run as one batch. */
export const COMMANDS_PER_CHECK = 256;
/** A session from `openSession` keeps the answers for this many sequence numbers, up to its highest. */
export const SESSION_WINDOW = 1_024;
/** The highest sequence number, and the highest level. */
export const MAX_UINT32 = 0xffff_ffff;
