import { RaftError, type Clock, type NodeEvent, type NodeStatus, type ProposalOutcome, type ReadOutcome, type Role } from '@seaworthy/core';
import type { KvStateMachine, Replies } from '../machine/kv-state-machine.ts';
import type { KvNode } from '../service/kv-node.ts';
/** A node without peers: a proposal is applied in the next tick, unless a test holds or fails it. */
export declare class FakeNode implements KvNode {
    #private;
    readonly id: import("@seaworthy/core").NodeId;
    role: Role;
    leader: string | null;
    /** While set, proposals and reads are answered with this. */
    error: RaftError | null;
    /** While true, proposals and reads wait. */
    held: boolean;
    proposals: number;
    index: number;
    constructor(machine: KvStateMachine, clock: Clock);
    propose(command: Uint8Array, settle: (outcome: ProposalOutcome<Replies>) => void, finish?: () => void): void;
    read(settle: (outcome: ReadOutcome) => void): void;
    status(): NodeStatus;
    subscribe(listener: (event: NodeEvent) => void): () => void;
    emit(event: NodeEvent): void;
    /** Lets go of everything that was held. */
    release(): void;
    transferLeadership(): Promise<boolean>;
    stop(): Promise<void>;
}
/** A server that is not the leader. */
export declare function notLeader(leader: string | null): RaftError;
//# sourceMappingURL=fake-node.d.ts.map