import { assertProperty } from '../../../simulator/engine/safety/observed-node.ts';

/** The guarantees that the parts of a node give each other, by the name that a violation reports. */
export const CONTRACT_PROPERTIES = {
  'log-kept':
    'a log store returns what it was given: all that it acknowledged, and after a crash at most a prefix of the rest',
  'loss-known': 'a node whose damaged log lacks acknowledged entries knows it, until it has caught up',
  'vote-after-loss':
    'such a node does not campaign, and supports only candidates whose logs reach as far as its own did',
  'term-adopted': 'a node adopts the newer term of a leader or of a follower',
  'proposal-outcome':
    'a proposal is appended at most once, is answered with its own result, and is never applied after a refusal',
  'proposal-settled': 'no proposal or read stays unanswered on a member that has caught up',
  'restored-state': 'a node that restored a snapshot has the state that the whole log gives',
  'never-goes-back': 'a restarted node answers no read until it has applied all that it had applied before',
  'session-rules':
    'a session repeats its answers, and ends or refuses a write exactly when its time or a limit requires it',
} as const;

export type ContractProperty = keyof typeof CONTRACT_PROPERTIES;

export const assertContract: (condition: boolean, property: ContractProperty, message: () => string) => void =
  assertProperty;
