import { encodeCommand, DEFAULT_LIMITS, type Reply, type Request } from '@seaworthy/client/wire';
import { logIndex, nodeId, term } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { VirtualClock } from '@seaworthy/core/testing';
import { KvService, KvStateMachine, type KvNode } from '@seaworthy/kv-server';
import { INITIAL_SETTINGS } from '@seaworthy/kv-server/internal';

import type { HistoryEvent } from '../../../runner/history/event.ts';
import { Recorder } from '../../../runner/history/recorder.ts';
import { WireCalls } from '../../system/wire-calls.ts';
import { completionOf } from '../keys-generator.ts';
import { KeysWorkload, type KeysWorkloadOptions } from '../keys-workload.ts';

/** Creates a single node that applies commands without replication. */
function soleNode(machine: KvStateMachine, clock: VirtualClock): KvNode {
  const id = nodeId('n1');
  let index = 0;
  return {
    id,
    propose: (data, settle) =>
      clock.defer(() => {
        const entry = { index: logIndex(++index), term: term(1), kind: 'command', data } as const;
        const [result = []] = machine.apply([entry]);
        settle({ ok: true, index: entry.index, result });
      }),
    read: (settle) => clock.defer(() => settle({ ok: true, applied: logIndex(index) })),
    status: () => {
      const at = logIndex(index);
      const slots = { snapshot: logIndex(0), applied: at, commit: at, last: at, lost: null };
      const members = { voters: [id], learners: [], configuration: configuration([id]), peers: [] };
      return { id, role: 'leader', term: term(1), leader: id, ...slots, ...members };
    },
    subscribe: () => () => undefined,
    transferLeadership: () => Promise.resolve(false),
    stop: () => Promise.resolve(),
  };
}

/**
 * Runs processes against a server, one operation after another, and returns the history. `spoil` may alter
 * answers, or lose them.
 */
export async function useServer(
  options: Omit<KeysWorkloadOptions, 'first'>,
  operations: number,
  spoil: (reply: Reply, request: Request) => Reply | undefined = (reply) => reply,
): Promise<readonly HistoryEvent[]> {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  const limits = DEFAULT_LIMITS;
  const service = new KvService({
    stateMachine: machine,
    clock,
    limits,
    settings: INITIAL_SETTINGS,
    findUrl: () => null,
  });
  service.attach(soleNode(machine, clock));
  clock.runDeferred();
  const send = (request: Request): Promise<Reply | undefined> => {
    const replies: Reply[] = [];
    service.execute(encodeCommand(request), (reply) => replies.push(reply), { caller: 'trusted' });
    while (replies.length === 0) clock.advance(5);
    return Promise.resolve(spoil(replies[0] as Reply, request));
  };
  const recorder = new Recorder(null, () => BigInt(Math.round(clock.monotonicNow() * 1e6)));
  const workload = new KeysWorkload({ ...options, first: 0 });
  const calls = options.roles.map(() => new WireCalls(send));
  const execute = async (process: number, invocation: ReturnType<KeysWorkload['next']>): Promise<void> => {
    recorder.invoke(process, invocation);
    const completion = await (calls[process] as WireCalls).call(invocation.request);
    recorder.complete(process, completionOf(completion));
    workload.observe(process, invocation, completion);
    clock.advance(40);
  };
  for (let left = operations; left > 0; left--) {
    const process = left % options.roles.length;
    await execute(process, workload.next(process));
  }
  for (let left = 400; left > 0; left--) {
    const last = options.roles.flatMap((_, process) => {
      const invocation = workload.last(process);
      return invocation === null ? [] : [{ process, invocation }];
    });
    if (last.length === 0) break;
    for (const { process, invocation } of last) await execute(process, invocation);
  }
  return recorder.events;
}
