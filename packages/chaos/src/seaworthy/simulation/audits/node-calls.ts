import type { MembershipChange } from '@seaworthy/core';
import type { KvServer } from '@seaworthy/kv-server';

import { assertAudit, outcomeOf, type AuditProperty } from './properties.ts';

type RaftNode = NonNullable<KvServer['node']>;

/**
 * Tests a leader's API with calls that the server never makes, and with arguments that the server never passes. The
 * cluster must be idle.
 */
export async function callLeader(raft: RaftNode): Promise<void> {
  const { voters } = raft.status();
  const wrongChanges: readonly unknown[] = [
    null,
    [],
    [null],
    [{ type: 'promote', id: raft.id }],
    [{ type: 'add-learner', id: 7 }],
    [{ type: 'add-learner', id: 'not an id' }],
    [{ type: 'add-learner', id: 'new', address: 7 }],
    [{ type: 'add-voter', id: raft.id }],
    [{ type: 'remove', id: 'unknown' }],
    voters.map((id) => ({ type: 'remove', id })),
  ];
  for (const changes of wrongChanges) {
    const call = raft.changeMembership(changes as readonly MembershipChange[]);
    await expectOutcome(
      `changeMembership(${JSON.stringify(changes)})`,
      call,
      'invalid_argument',
      'bad-input-refused',
    );
  }
  await expectOutcome(
    'propose() of a string',
    raft.propose('text' as never),
    'invalid_argument',
    'bad-input-refused',
  );
  await expectOutcome('read()', raft.read(), 'success');
  raft.forgetLeader();
  assertAudit(raft.status().leader === raft.id, 'call-kept', () => `${raft.id} forgets itself as the leader`);
  raft.stepDown();
  assertAudit(raft.status().role !== 'leader', 'call-kept', () => `${raft.id} does not step down`);
}

/** Like {@link callLeader}, but for a follower that knows its leader. */
export async function callFollower(raft: RaftNode, hasLeases: boolean): Promise<void> {
  await expectOutcome('read()', raft.read(), 'success');
  const change = raft.changeMembership([{ type: 'remove', id: raft.id }]);
  await expectOutcome('changeMembership() of a follower', change, 'not_leader');
  raft.forgetLeader();
  const { leader } = raft.status();
  assertAudit(
    (leader !== null) === hasLeases,
    'call-kept',
    () => `${raft.id} follows ${leader} after forgetLeader()`,
  );
}

/** Like {@link callLeader}, but for a node that has stopped. */
export async function callStopped(raft: RaftNode): Promise<void> {
  await expectOutcome('propose() after stop()', raft.propose(Uint8Array.of(0)), 'stopped');
  await expectOutcome('read() after stop()', raft.read(), 'stopped');
  await expectOutcome('changeMembership() after stop()', raft.changeMembership([]), 'stopped');
}

export async function expectOutcome(
  what: string,
  call: Promise<unknown>,
  expected: string,
  property: AuditProperty = 'call-kept',
): Promise<void> {
  const outcome = await outcomeOf(call);
  assertAudit(outcome === expected, property, () => `${what} ends with ${outcome}, instead of ${expected}`);
}
