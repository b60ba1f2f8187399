import { ReplicaError, type AnyStateMachine, type Leadership } from '@seaworthy/replica';

import type { SimulatedNode } from '../../engine/world/simulated-node.ts';
import type { ReplicaProcess } from '../machine-world.ts';
import { show, toTree } from '../checks/value-tree.ts';
import type { Client } from './client.ts';
import { callMember, codeOf, copyOfCommand } from './member-calls.ts';

type Term = Leadership<AnyStateMachine>;

/** How soon the client notices that the member has restarted, or that the faults are over. */
const POLL_MS = 100;

/** Passes `work` to each successive process on `node`, until the faults are over or the work fails. */
export function whileLeader(
  node: SimulatedNode<ReplicaProcess>,
  client: Client,
  work: (leadership: Term) => unknown,
): Promise<void> {
  const over = new AbortController();
  let known: ReplicaProcess | null = null;
  return new Promise<void>((resolve, reject) => {
    const poll = (): void => {
      if (!client.hasFaults || over.signal.aborted) return resolve();
      client.scheduler.schedule(POLL_MS, poll);
      const { process, loop } = node;
      if (process === null || process === known) return;
      known = process;
      const ended = new AbortController();
      process.onEnd.add(() => ended.abort(new ReplicaError('stopped', `${node.host} has ended`)));
      const run = async ({ term, signal: own, propose }: Term): Promise<void> => {
        const signal = AbortSignal.any([own, ended.signal, over.signal]);
        const leadership = { term, signal, propose };
        try {
          if (!signal.aborted) await work({ term, signal, propose: recorded(node, client, leadership) });
        } catch (error) {
          if (!signal.aborted) throw error;
        }
      };
      loop.dispatch('client', () => void process.replica.whileLeader(run).catch(reject));
    };
    poll();
  }).finally(() => over.abort(new ReplicaError('aborted', 'the simulation has ended this work')));
}

/**
 * Wraps a leader's `propose` as a call of the client, so that the proposal appears in the model's history and in the
 * failure report.
 */
function recorded(node: SimulatedNode<ReplicaProcess>, client: Client, leadership: Term): Term['propose'] {
  return (command, options) => {
    const copy = copyOfCommand(command);
    const text = `${node.host}.propose(${show(toTree(command))}) in term ${leadership.term}`;
    const propose = async (): Promise<unknown> => {
      if (leadership.signal.aborted) throw new ReplicaError('aborted', 'the term is over');
      try {
        return await callMember({ node, scheduler: client.scheduler }, undefined, () =>
          leadership.propose(copy, options),
        );
      } catch (cause) {
        // If the process was killed, it is unknown whether the command had already been sent.
        if (codeOf(cause) !== 'stopped') throw cause;
        throw new ReplicaError('outcome_unknown', `${node.host} ended before it answered`, { cause });
      }
    };
    return client.recordProposal(command, undefined, () => client.wait(text, propose));
  };
}
