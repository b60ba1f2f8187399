import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { type ProposalOutcome, RaftError } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { alwaysWritable } from '../../admission/semaphore.ts';
import { encodeLevel, NEWEST_LEVEL } from '../../machine/entries/level.ts';
import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { KvStateMachine, type Replies } from '../../machine/kv-state-machine.ts';
import { KvService } from '../../service/kv-service.ts';
import { FakeNode } from '../../testing/fake-node.ts';
import { settleInVirtualTime } from '../../testing/settle-in-virtual-time.ts';
import type { CallContext } from '../grpc/method.ts';
import { only } from '../shared/store-calls.ts';
import { EtcdStore } from './store.ts';

const call: CallContext = {
  caller: { door: 'grpc', from: '' },
  needsLeader: false,
  whenWritable: alwaysWritable,
};

/** A leader that crashes on a write, before or after applying it, and is available again at once. */
class DyingNode extends FakeNode {
  /** The fates of the next writes, in order. */
  fates: ('done' | 'lost')[] = [];

  override propose(command: Uint8Array, respond: (outcome: ProposalOutcome<Replies>) => void): void {
    const fate = this.fates.shift();
    if (fate === undefined) return super.propose(command, respond);
    const error = new RaftError('outcome_unknown', 'leadership was lost');
    if (fate === 'lost') respond({ ok: false, error });
    else super.propose(command, () => respond({ ok: false, error }));
  }
}

function setUp() {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  const node = new DyingNode(machine, clock);
  node.propose(encodeLevel(NEWEST_LEVEL), () => undefined);
  const findUrl = (): string => 'http://n1';
  const settings = INITIAL_SETTINGS;
  const service = new KvService({ stateMachine: machine, clock, limits: DEFAULT_LIMITS, settings, findUrl });
  service.attach(node);
  const location = () => ({ node: 'n1', cluster: 'c', term: 1 });
  const store = new EtcdStore({ service, machine, clock, location });
  const add = () => store.transact(only({ do: 'add', key: Buffer.from('n'), amount: 1 }), call);
  const settle = (promise: Promise<unknown>) => settleInVirtualTime(clock, promise);
  const number = (): string => Buffer.from(machine.get(Buffer.from('n')).current?.value ?? []).toString();
  return { clock, machine, node, add, settle, number };
}

describe('a write with an unknown outcome', () => {
  it('is retried, and takes effect once', async () => {
    const { node, add, settle, number } = setUp();
    await settle(add());
    node.fates = ['done', 'lost', 'done'];
    expect(await settle(add())).toMatchObject({ outcomes: [{ did: 'add', value: 2 }] });
    expect(number()).toBe('2');
  });

  it('is not retried while there is no session, because it might take effect twice', async () => {
    const { node, add, settle, number } = setUp();
    // The first fate applies to the command that opens the session.
    node.fates = ['lost', 'done'];
    expect(await settle(add())).toMatchObject({ code: 'unavailable' });
    expect(number()).toBe('1');
  });

  it('fails when an election takes too long', async () => {
    const { clock, node, add, settle, number } = setUp();
    await settle(add());
    node.fates = ['lost'];
    const late = add();
    await Promise.resolve();
    node.error = new RaftError('not_leader', 'this node is not the leader', { leader: null });
    const begun = clock.monotonicNow();
    expect(await settle(late)).toMatchObject({
      code: 'unavailable',
      message: 'etcdserver: request timed out',
    });
    expect(clock.monotonicNow() - begun).toBeGreaterThanOrEqual(7_000);
    expect(number()).toBe('1');
  });

  it('runs without a session if the store no longer has the session', async () => {
    const { machine, node, add, settle, number } = setUp();
    await settle(add());
    machine.succeed(machine.revision, true);
    expect(await settle(add())).toMatchObject({ outcomes: [{ did: 'add', value: 2 }] });
    await settle(add());
    node.fates = ['lost'];
    expect(await settle(add())).toMatchObject({ outcomes: [{ did: 'add', value: 4 }] });
    expect(number()).toBe('4');
  });
});
