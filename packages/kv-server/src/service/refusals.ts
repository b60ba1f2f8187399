import type { NodeId, RaftError } from '@seaworthy/core';
import type { ErrorCode, Limits, ErrorReply, Reply } from '@seaworthy/client/wire';

/** The client URL of a node, or null if it is unknown. */
export type FindUrl = (node: NodeId) => string | null;

export function refusal(code: ErrorCode, message: string): ErrorReply {
  return { code, message, leader: null, leaderUrl: null };
}

/** Clients get no details of a server fault: the error's text may quote data that they may not read. */
export const INTERNAL: ErrorReply = refusal('internal', 'internal server error; see the log of the server');

/** The refusal that load shedding gives. A retry succeeds once the queue has drained. */
export const TOO_MANY_WRITES: ErrorReply = refusal('busy', 'too many writes are waiting');

/** The refusal that ends a query for which nobody is waiting any more. */
export const CLIENT_GONE: ErrorReply = refusal('busy', 'the client is gone');

/** The refusal of a server that has no Raft node yet. */
export const RECOVERING: ErrorReply = refusal('busy', 'this server is still recovering its data');

/** The refusal of a server that requires access control, while the cluster has no users. */
export const AWAITS_ROOT: ErrorReply = refusal(
  'busy',
  'the user root has not been created yet; that requires a leader, and all members must run this release',
);

/** The refusal of a server whose client port needs access control, while access control is off. */
export const AWAITS_ACCESS: ErrorReply = refusal(
  'busy',
  'this server serves clients only while access control is on, because other machines can reach it',
);

/**
 * The refusal from a server whose data and access rules may be older than they were before the server was last started.
 */
export const NOT_CURRENT: ErrorReply = refusal(
  'not_leader',
  'this server has not caught up since its start; ask another one. If a majority is lost for good, see: seaworthy-server recover --help',
);

/** Whether something that was thrown is a refusal of the service. */
export function isRefusal(thrown: unknown): thrown is ErrorReply {
  return typeof thrown === 'object' && thrown !== null && 'leaderUrl' in thrown;
}

/** A refusal with a retry delay in milliseconds. */
export interface LateRefusal extends ErrorReply {
  readonly retryAfterMs: number;
}

export function tooFast(retryAfterMs: number): LateRefusal {
  const message = `rate limit exceeded; try again in ${retryAfterMs} ms`;
  return { ...refusal('busy', message), retryAfterMs };
}

/** The refusal that redirects a client to the leader, if a leader is known. */
export function notLeading(leader: NodeId | null, findUrl: FindUrl): ErrorReply {
  const hint = leader === null ? 'no leader is known' : `the leader is ${leader}`;
  const leaderUrl = leader === null ? null : findUrl(leader);
  return { code: 'not_leader', message: `this node is not the leader; ${hint}`, leader, leaderUrl };
}

/** Maps a Raft error to a wire error. */
export function refusalOf(error: RaftError, findUrl: FindUrl): ErrorReply {
  switch (error.code) {
    case 'not_leader':
      return {
        code: 'not_leader',
        message: error.message,
        leader: error.leader,
        leaderUrl: error.leader === null ? null : findUrl(error.leader),
      };
    case 'outcome_unknown':
      return refusal('outcome_unknown', error.message);
    case 'busy':
      return refusal('busy', error.message);
    case 'stopped':
      return refusal('shutting_down', error.message);
    case 'quorum_at_risk':
    case 'superseded':
    case 'invalid_argument':
    case 'corrupt_state':
      return refusal('internal', error.message);
  }
}

/**
 * Removes a value's length from `value_too_large` refusals, because a user who may append to a key is not necessarily
 * allowed to read it.
 */
export function withoutLength(respond: (reply: Reply) => void): (reply: Reply) => void {
  return (reply) => {
    if (reply.ok || reply.refusal.code !== 'value_too_large') return respond(reply);
    const message = reply.refusal.message.replace(/would have \d+ bytes/, 'would be too long');
    respond({ ok: false, refusal: { ...reply.refusal, message } });
  };
}

/** Why a key of this length is refused, or null. */
export function whyNoKey(bytes: number, { keyBytes }: Limits): ErrorReply | null {
  if (bytes <= keyBytes) return null;
  return refusal('key_too_long', `the key has ${bytes} bytes; the maximum is ${keyBytes} (--max-key-bytes)`);
}

export const NO_MEMORY_FOR_ANSWER: ErrorReply = refusal(
  'busy',
  'the server has too little memory for the answer; try again, or ask for fewer keys',
);

export const NO_MEMORY_FOR_WATCH = 'the server has too little memory for another watch';

export const STOPPING: ErrorReply = refusal('shutting_down', 'this server is stopping');

/** The refusals of a request on which the interceptors have reached no decision. Every API lets its clients retry them. */
export const UNDECIDED: Readonly<Record<'tooSlow' | 'tooMany' | 'outdated' | 'leaseGrew', ErrorReply>> = {
  tooSlow: refusal('busy', 'an interceptor did not decide in time; try again'),
  tooMany: refusal('busy', 'too many requests are waiting for the interceptors; try again'),
  outdated: refusal('busy', 'access control was turned on a moment ago; try again'),
  leaseGrew: refusal('busy', 'a key was attached to the lease while the interceptors decided; try again'),
};

export function isUndecided(why: ErrorReply): boolean {
  return Object.values(UNDECIDED).includes(why);
}
