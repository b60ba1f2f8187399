import {
  logIndex,
  nodeId,
  RaftError,
  term,
  type Clock,
  type NodeEvent,
  type NodeStatus,
  type ProposalOutcome,
  type ReadOutcome,
  type Role,
} from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';

import { encodeLevel, SERVING_LEVEL } from '../machine/entries/level.ts';
import type { KvStateMachine, Replies } from '../machine/kv-state-machine.ts';
import type { KvNode } from '../service/kv-node.ts';

/** A node without peers: a proposal is applied in the next tick, unless a test holds or fails it. */
export class FakeNode implements KvNode {
  readonly id = nodeId('n1');
  role: Role = 'leader';
  leader: string | null = 'n1';
  /** While this is set, proposals and reads fail with this error. */
  error: RaftError | null = null;
  /** While true, proposals and reads wait. */
  held = false;
  mayBeOvertaken = false;
  proposals = 0;
  index = 0;
  readonly #machine: KvStateMachine;
  readonly #clock: Clock;
  readonly #listeners = new Set<(event: NodeEvent) => void>();
  #waiting: (() => void)[] = [];

  constructor(machine: KvStateMachine, clock: Clock) {
    this.#machine = machine;
    this.#clock = clock;
  }

  propose(
    command: Uint8Array,
    settle: (outcome: ProposalOutcome<Replies>) => void,
    finish?: () => void,
  ): void {
    this.proposals++;
    this.#later(() => {
      finish?.();
      if (this.error !== null) return settle({ ok: false, error: this.error });
      const index = logIndex(++this.index);
      const [result] = this.#machine.apply([{ index, term: term(1), kind: 'command', data: command }]);
      settle({ ok: true, index, result: result as Replies });
    });
  }

  read(settle: (outcome: ReadOutcome) => void): void {
    this.#later(() => {
      if (this.error !== null) settle({ ok: false, error: this.error });
      else settle({ ok: true, applied: logIndex(this.index) });
    });
  }

  status(): NodeStatus {
    const at = logIndex(this.index);
    return {
      id: this.id,
      role: this.role,
      term: term(1),
      leader: this.leader === null ? null : nodeId(this.leader),
      snapshot: logIndex(0),
      applied: at,
      commit: at,
      last: at,
      lost: null,
      voters: [this.id],
      learners: [],
      configuration: configuration([this.id]),
      peers: [],
    };
  }

  subscribe(listener: (event: NodeEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  emit(event: NodeEvent): void {
    for (const listener of this.#listeners) listener(event);
  }

  /** Raises the feature level at once, as if another leader had done so earlier. */
  raiseLevel(): void {
    const data = encodeLevel(SERVING_LEVEL);
    this.#machine.apply([{ index: logIndex(++this.index), term: term(1), kind: 'command', data }]);
  }

  /** Releases all proposals and reads that were held. */
  release(): void {
    this.held = false;
    for (const run of this.#waiting.splice(0)) run();
  }

  async transferLeadership(): Promise<boolean> {
    return Promise.resolve(false);
  }

  async stop(): Promise<void> {
    return Promise.resolve();
  }

  #later(run: () => void): void {
    if (this.held) this.#waiting.push(run);
    else this.#clock.defer(run);
  }
}

/** The error from a node that is not the leader. */
export function notLeader(leader: string | null): RaftError {
  return new RaftError('not_leader', 'this node is not the leader', {
    leader: leader === null ? null : nodeId(leader),
  });
}
