import { abortRequests, ApiError, requestJson } from './api.ts';
import { access, authorization, endLogin, hasLoginEnded, type Access } from './credentials.ts';

/** A server that takes longer than this to say who the user is counts as hung. */
const ANSWER_MS = 5_000;

/** The number of times that {@link keepingLogin} has begun, and has ended. */
const holds = { begun: 0, ended: 0 };

export function isAnonymous(): boolean {
  return access.value?.enabled === true && access.value.user === null;
}

/**
 * Asks the server who the user is, and ends the login if that has changed. If the server hangs, all requests that wait
 * for it fail with this one. They have no timeouts of their own, because some rightly take long.
 */
export async function checkIn(): Promise<Access> {
  const [sentWith, endedBefore] = [authorization(), holds.ended];
  const timeout = window.setTimeout(abortRequests, ANSWER_MS);
  const answer = await requestJson<Access>('v1/access').finally(() => window.clearTimeout(timeout));
  if (sentWith === authorization() && holds.begun === endedBefore) accept(answer);
  return answer;
}

function accept(now: Access): void {
  const before = access.peek();
  if (before?.enabled === now.enabled && before.user === now.user) return;
  // An anonymous user has seen nothing that the next user may not see.
  if (before === null || (before.enabled && before.user === null)) access.value = now;
  else if (before.enabled === now.enabled)
    endLogin('The server no longer accepts your credentials, so the page was cleared.');
  else endLogin(`Access control was turned ${now.enabled ? 'on' : 'off'}, so the page was cleared.`);
}

/** Keeps the login while `work` runs, which may replace the page's credentials, as a change of the password does. */
export async function keepingLogin<Result>(work: () => Promise<Result>): Promise<Result> {
  holds.begun++;
  try {
    return await work();
  } finally {
    holds.ended++;
  }
}

/** A change was sent, and nobody has said whether it was made. */
export class UnknownOutcomeError extends Error {
  constructor(why: string, cause: unknown) {
    super(`${why}. The change was sent, and may still take effect`, { cause });
  }
}

/** Whether an error is the node's own answer. A proxy answers for a silent node, but without a code. */
function isFromNode(error: unknown): error is ApiError {
  return error instanceof ApiError && (error.status < 500 || 'code' in error.body);
}

/**
 * Sends a request that changes something, provided that the server has just answered. A request cannot be taken back: a
 * hung server would carry it out whenever it resumes, long after the user has given up.
 */
export async function requestChange<Answer>(path: string, options: RequestInit): Promise<Answer> {
  try {
    await checkIn();
  } catch (error) {
    if (!isFromNode(error))
      throw new Error('the server does not answer, so nothing was changed', { cause: error });
  }
  if (hasLoginEnded.value) throw new Error('the login has ended');
  try {
    return await requestJson<Answer>(path, options);
  } catch (error) {
    if (!isFromNode(error)) throw new UnknownOutcomeError('the server did not answer', error);
    throw error.code === 'outcome_unknown' ? new UnknownOutcomeError(error.message, error) : error;
  }
}
