import type { Reply } from '@seaworthy/client/wire';

/** Receives the reply to a request. */
export type ReplyCallback = (reply: Reply) => void;
