import { createHash } from 'node:crypto';

import { encodeAnswer, type Reply } from '@seaworthy/client/wire';

/**
 * Summarizes a reply in a short string, which is the same for equal replies. For a refusal this is the error code. For
 * an answer it is the revision and a digest.
 */
export function describeReply(reply: Reply): string {
  if (!reply.ok) return reply.refusal.code;
  const { succeeded, revision, current, session, result } = reply.answer;
  const plain = `${succeeded ? 'success' : 'no match'} at revision ${revision}`;
  if (current === null && session === 0 && result === undefined) return plain;
  return `${plain} (${createHash('sha256').update(encodeAnswer(reply.answer)).digest('hex').slice(0, 8)})`;
}
