import type { RaftNode } from '@seaworthy/core';
import type { Replies } from '../machine/kv-state-machine.ts';
/** The part of a Raft node that the key-value service uses. */
export type KvNode = Pick<RaftNode<Replies>, 'id' | 'propose' | 'read' | 'status' | 'subscribe' | 'transferLeadership' | 'stop'>;
//# sourceMappingURL=kv-node.d.ts.map