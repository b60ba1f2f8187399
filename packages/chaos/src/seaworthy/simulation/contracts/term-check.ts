import type { Effect, Input, Message, RaftView } from '@seaworthy/core';

import { assertContract } from './properties.ts';

/** The messages of replication, whose terms bind every receiver. A request for a vote does not, while a leader is alive. */
const BINDING: ReadonlySet<Message['type']> = new Set([
  'append-request',
  'append-accepted',
  'append-rejected',
  'heartbeat-request',
  'heartbeat-response',
]);

/** A leader that overlooked a newer term would never get that follower back, and the next fault would hide it (Raft §5.1). */
export function assertTermAdopted(input: Input, effects: readonly Effect[], { id, term }: RaftView): void {
  if (input.type !== 'receive' || input.message.term <= term || !BINDING.has(input.message.type)) return;
  const { from, message } = input;
  assertContract(
    effects.some(({ type }) => type === 'ignored'),
    'term-adopted',
    () => `${id} stays in term ${term} after a ${message.type} of ${from} in term ${message.term}`,
  );
}
