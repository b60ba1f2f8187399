import type { Effect } from '../../raft/effect.ts';
import type { Input } from '../../raft/input.ts';
import { InvariantError } from '../../raft/invariant.ts';
import type { Message } from '../../raft/message.ts';
import type { Configuration, LogPosition, NodeId } from '../../raft/types.ts';
import type { RaftView } from '../../raft/view.ts';

/** One step of one node: the input, the effects, and the node's visible state before and after. */
export interface Step {
  readonly input: Input;
  readonly effects: readonly Effect[];
  readonly before: RaftView;
  readonly after: RaftView;
}

/** Throws unless `condition` holds, reporting the step as an illegal Raft transition. */
export function allow(condition: boolean, { before, input }: Step, what: () => string): void {
  if (condition) return;
  const cause = input.type === 'receive' ? `a ${input.message.type} of ${input.from}` : input.type;
  throw new InvariantError(
    `no transition of Raft leads there: ${before.id}, ${before.role} of term ${before.term}, on ${cause}, ${what()}`,
  );
}

/** The message that was received, if it is of this type. */
export function received<Type extends Message['type']>(
  { input }: Step,
  type: Type,
): Extract<Message, { type: Type }> | null {
  if (input.type !== 'receive' || input.message.type !== type) return null;
  return input.message as Extract<Message, { type: Type }>;
}

/**
 * Whether the voters for which `holds` is true form a quorum. That takes more than half of the voters and, in a joint
 * configuration, also more than half of the outgoing voters. This function shares no code with the implementation that
 * it checks.
 */
export function decides(
  { voters, outgoing }: Pick<Configuration, 'voters' | 'outgoing'>,
  holds: (voter: NodeId) => boolean,
): boolean {
  const most = (half: readonly NodeId[]): boolean => half.filter(holds).length * 2 > half.length;
  return most(voters) && (outgoing.length === 0 || most(outgoing));
}

/** The election restriction (Raft §5.4.1). */
export function isUpToDate(last: LogPosition, own: LogPosition): boolean {
  return last.term > own.term || (last.term === own.term && last.index >= own.index);
}
