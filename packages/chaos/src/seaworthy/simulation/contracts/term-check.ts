import type { Effect, Input, Message, RaftView } from '@seaworthy/core';

import { assertContract } from './properties.ts';

/**
 * The replication messages. Every receiver must adopt a newer term from such a message. That does not apply to a vote
 * request while a leader is alive.
 */
const BINDING: ReadonlySet<Message['type']> = new Set([
  'append-request',
  'append-accepted',
  'append-rejected',
  'heartbeat-request',
  'heartbeat-response',
]);

/**
 * Checks that a node adopts a newer term (Raft §5.1). A leader that overlooked a follower's newer term would never win
 * that follower back, but the next fault would hide the problem.
 */
export function assertTermAdopted(input: Input, effects: readonly Effect[], { id, term }: RaftView): void {
  if (input.type !== 'receive' || input.message.term <= term || !BINDING.has(input.message.type)) return;
  const { from, message } = input;
  assertContract(
    effects.some(({ type }) => type === 'ignored'),
    'term-adopted',
    () => `${id} stays in term ${term} after a ${message.type} of ${from} in term ${message.term}`,
  );
}
