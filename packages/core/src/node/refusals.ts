import { RaftError } from '../errors.ts';
import type { Effect, MembershipRefusal } from '../raft/effect.ts';
import type { MembershipChange } from '../raft/membership-change.ts';
import type { Membership, NodeId } from '../raft/types.ts';
import { notLeader } from './pending-reads.ts';
import { kindOf } from './values.ts';

/** The error for a proposal that was refused. */
export function refusal(reason: 'not_leader' | 'busy', leader: NodeId | null): RaftError {
  if (reason === 'not_leader') return notLeader(leader);
  return new RaftError(
    'busy',
    'too many uncommitted or unapplied entries, not enough disk space, or a leadership transfer is in progress',
  );
}

/** Throws `invalid_argument` unless the changes are an array; the protocol checks each of them. */
export function listOfChanges(changes: readonly MembershipChange[]): readonly MembershipChange[] {
  if (kindOf(changes) === 'Array') return changes;
  throw new RaftError('invalid_argument', `expected an array of changes, got ${kindOf(changes)}`);
}

/**
 * The membership that an accepted change will produce. If the step did not accept the change, throws an error with the
 * reason.
 */
export function acceptedMembership(effects: readonly Effect[], leader: NodeId | null): Membership {
  for (const effect of effects) {
    if (effect.type === 'membership-accepted') return effect.membership;
    if (effect.type === 'membership-refused') throw membershipRefusal(effect.reason, effect.message, leader);
  }
  throw stopped();
}

function membershipRefusal(reason: MembershipRefusal, message: string, leader: NodeId | null): RaftError {
  switch (reason) {
    case 'not_leader':
      return notLeader(leader);
    case 'in_progress':
      return new RaftError('busy', message);
    case 'invalid':
      return new RaftError('invalid_argument', message);
    case 'quorum_at_risk':
      return new RaftError('quorum_at_risk', message);
  }
}

/** The error with which a stopped node refuses proposals, reads and membership changes. */
export function stopped(): RaftError {
  return new RaftError('stopped', 'this node has stopped');
}

/** Checks a command at run time, since not every caller uses TypeScript. Returns null if it is valid. */
export function whyNoCommand(command: unknown, maxBytes: number): RaftError | null {
  if (!(command instanceof Uint8Array))
    return new RaftError(
      'invalid_argument',
      `expected bytes as a command, got ${kindOf(command)}; pass a Uint8Array, such as new TextEncoder().encode(text)`,
    );
  if (command.byteLength <= maxBytes) return null;
  const message = `expected a command of at most ${maxBytes} bytes, got ${command.byteLength}`;
  return new RaftError('invalid_argument', message);
}
