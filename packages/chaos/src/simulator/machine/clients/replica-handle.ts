import type { NodeStatus } from '@seaworthy/core';
import {
  ReplicaError,
  type AnyStateMachine,
  type CallOptions,
  type Leadership,
  type ProposeOptions,
  type Replica,
  type ReplicaMember,
} from '@seaworthy/replica';

import type { SimulatedNode } from '../../engine/world/simulated-node.ts';
import type { ReplicaProcess } from '../machine-world.ts';
import { show, toTree } from '../checks/value-tree.ts';
import type { Client } from './client.ts';
import { callMember, copyOfCommand, notRunning } from './member-calls.ts';
import { whileLeader } from './while-leader.ts';

/**
 * The longest timeout of a call during faults. Otherwise, one member without a leader could block a client for the
 * whole run.
 */
const PATIENCE_MS = 700;
/** A delay that is long enough for a proposal to be sent, but too short for its answer to arrive. */
const LOSS_MS = 1;

/** A member as one client sees it, across the restarts of its process. */
export class ReplicaHandle implements Replica<AnyStateMachine> {
  /** Never settles, as the member always comes back. */
  readonly closed = new Promise<void>(() => undefined);
  readonly #node: SimulatedNode<ReplicaProcess>;
  readonly #client: Client;

  constructor(node: SimulatedNode<ReplicaProcess>, client: Client) {
    this.#node = node;
    this.#client = client;
  }

  get stateMachine(): AnyStateMachine {
    const { machine } = this.#running();
    this.#client.notePeek(this.#node.host);
    return machine.expose();
  }

  get level(): number {
    return this.#running().replica.level;
  }

  propose(command: unknown, options?: ProposeOptions): Promise<unknown> {
    const client = this.#client;
    const copy = copyOfCommand(command);
    const isLost = client.losesAnswer();
    const text = `propose(${show(toTree(command))}${options?.session === undefined ? '' : `, session ${options.session} sequence ${options.sequence}`})`;
    return client.recordProposal(command, options, () =>
      this.#call(text, options, isLost ? LOSS_MS : PATIENCE_MS, ({ replica, oldLevel }, bounded) =>
        // The workload belongs to the new release. Refuse this call on a member that runs the previous release, whose
        // code would never make it.
        oldLevel !== null && (options?.level ?? 1) > oldLevel
          ? Promise.reject(
              new ReplicaError('level_not_reached', `${this.#node.host} runs the previous release`),
            )
          : replica.propose(copy, bounded),
      ),
    );
  }

  read<Value>(query: (stateMachine: AnyStateMachine) => Value, options?: CallOptions): Promise<Value> {
    return this.#call('read()', options, PATIENCE_MS, async ({ replica, machine }, bounded) => {
      const value = await replica.read(
        typeof query === 'function' ? () => machine.query(query) : query,
        bounded,
      );
      this.#client.countRead();
      return value;
    });
  }

  closeSession(session: number, options?: CallOptions): Promise<void> {
    return this.#call(`closeSession(${session})`, options, PATIENCE_MS, ({ replica }, bounded) =>
      replica.closeSession(session, bounded),
    );
  }

  openSession(options?: CallOptions): Promise<number> {
    return this.#call('openSession()', options, PATIENCE_MS, async ({ replica }, bounded) => {
      const session = await replica.openSession(bounded);
      this.#client.seeSession(session);
      return session;
    });
  }

  ready(options?: CallOptions): Promise<void> {
    return this.#call('ready()', options, PATIENCE_MS, ({ replica }, bounded) => replica.ready(bounded));
  }

  /** Continues across the member's restarts, and resolves when the faults are over. */
  whileLeader(work: (leadership: Leadership<AnyStateMachine>) => unknown): Promise<void> {
    const [node, client] = [this.#node, this.#client];
    return client.wait(`${node.host}.whileLeader()`, () => whileLeader(node, client, work));
  }

  takeSnapshot(): Promise<void> {
    return this.#call('takeSnapshot()', undefined, PATIENCE_MS, ({ replica }) => replica.takeSnapshot());
  }

  metrics(): string {
    return this.#running().replica.metrics();
  }

  status(): NodeStatus | null {
    this.#client.touch();
    return this.#node.process?.replica.status() ?? null;
  }

  members(options?: CallOptions): Promise<readonly ReplicaMember[]> {
    return this.#call('members()', options, PATIENCE_MS, ({ replica }, bounded) => replica.members(bounded));
  }

  backup(): AsyncIterable<Uint8Array> {
    return { [Symbol.asyncIterator]: () => ({ next: () => refuse('backup') }) };
  }

  removeMember(): Promise<void> {
    return refuse('removeMember');
  }

  transferLeadership(): Promise<void> {
    return refuse('transferLeadership');
  }

  stop(): Promise<void> {
    return refuse('stop');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #running(): ReplicaProcess {
    this.#client.touch();
    const { process, host } = this.#node;
    if (process === null) throw notRunning(host);
    return process;
  }

  #call<Value>(
    text: string,
    options: CallOptions | undefined,
    patienceMs: number,
    call: (process: ReplicaProcess, options: CallOptions) => Promise<Value>,
  ): Promise<Value> {
    const isCut = this.#client.hasFaults && !((options?.timeoutMs ?? Infinity) <= patienceMs);
    return this.#client.wait(`${this.#node.host}.${text}`, () =>
      callMember({ node: this.#node, scheduler: this.#client.scheduler }, options, (process, signal) =>
        call(process, { ...options, ...(isCut && { timeoutMs: patienceMs }), signal }),
      ),
    );
  }
}

function refuse(method: string): Promise<never> {
  return Promise.reject(
    new Error(`a workload cannot call ${method}(): the simulation operates the cluster itself`),
  );
}
