import type { NodeId, PeerFacts } from '@seaworthy/core';

import { TransportError } from '../errors.ts';
import type { PeerHooks, PeerRejection } from '../hooks.ts';
import type { Connection, Farewell } from './connection.ts';

/** What a program says about peers that have proven who they are. */
export type Admission = Pick<PeerHooks, 'judge' | 'onObjection'>;

/**
 * Both sides of `connection` have proven who they are: lets the program judge `peer`, and ends the connection if it
 * objects. Whether it does or not, an objection of the peer will be heard. Gives the reason for which the connection ends.
 */
export function admit(
  connection: Connection,
  peer: NodeId,
  facts: PeerFacts,
  { judge, onObjection }: Admission,
): TransportError | null {
  void connection.ended.then(() => {
    const objection = objectionIn(connection.farewell);
    if (objection !== null) onObjection(peer, objection);
  });
  const objection = judge(peer, facts);
  if (objection === null) return null;
  const reason = new TransportError(objection.code, objection.message, { peer });
  connection.fail(reason);
  return reason;
}

function objectionIn(farewell: Farewell | null): PeerRejection | null {
  if (farewell === null) return null;
  const { code, message } = farewell;
  return code === 'wrong_cluster' || code === 'outdated' ? { code, message } : null;
}
