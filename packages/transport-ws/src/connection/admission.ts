import type { NodeId, PeerFacts } from '@seaworthy/core';
import { warningListener } from '@seaworthy/core/internal';

import { reasonOf, TransportError } from '../errors.ts';
import type { PeerHooks, PeerRejection } from '../hooks.ts';
import type { Connection, Farewell } from './connection.ts';

/** The program's hooks for judging authenticated peers. */
export type Admission = Pick<PeerHooks, 'judge' | 'onObjection'>;

/**
 * Call this once both sides of `connection` are authenticated. It lets the program judge `peer`, and ends the
 * connection if the program objects. An objection from the peer is reported whether or not the program objects. Returns
 * the error with which the connection ends, or null if the peer is admitted.
 */
export function admit(
  connection: Connection,
  peer: NodeId,
  facts: PeerFacts,
  { judge, onObjection }: Admission,
): TransportError | null {
  void connection.ended.then(() => {
    const objection = objectionIn(connection.farewell);
    if (objection !== null) warningListener(() => onObjection(peer, objection))(objection);
  });
  const reason = verdictOf(judge, peer, facts);
  if (reason === null) return null;
  connection.fail(reason);
  return reason;
}

/**
 * If `judge` throws, the peer is refused, but the error does not claim that the peer is outdated or belongs to another
 * cluster.
 */
function verdictOf(judge: Admission['judge'], peer: NodeId, facts: PeerFacts): TransportError | null {
  try {
    const objection = judge(peer, facts);
    return objection === null ? null : new TransportError(objection.code, objection.message, { peer });
  } catch (cause) {
    const message = `judge() must return null or { code, message }, and failed: ${reasonOf(cause)}`;
    return new TransportError('closed', message, { peer, cause });
  }
}

function objectionIn(farewell: Farewell | null): PeerRejection | null {
  if (farewell === null) return null;
  const { code, message } = farewell;
  return code === 'wrong_cluster' || code === 'outdated' ? { code, message } : null;
}
