import type { Configuration, NodeId } from '@seaworthy/core';

/** All members of a configuration, each once. */
export function membersOf({ voters, outgoing, learners }: Configuration): readonly NodeId[] {
  return [...new Set([...voters, ...outgoing, ...learners])];
}

/** Whether both configurations have the same members in the same roles. */
export function hasSameMembers(one: Configuration | undefined, other: Configuration): boolean {
  const parts = ['voters', 'outgoing', 'learners'] as const;
  return parts.every((part) => String(one?.[part] ?? '') === String(other[part]));
}
