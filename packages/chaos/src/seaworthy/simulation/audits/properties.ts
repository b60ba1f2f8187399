import { assertProperty } from '../../../simulator/engine/safety/observed-node.ts';

/** The additional properties that a plan with `hasAudits` checks, by the name that a violation reports. */
export const AUDIT_PROPERTIES = {
  'bad-input-refused':
    'a malformed message or a call with a wrong argument is refused with its error, and has no effect',
  'call-kept': 'a call of a node or of its storage does what its documentation says, and ends',
  'snapshot-exact':
    'a snapshot holds the state at its index, whatever is applied while it is written, and survives an interrupted transfer',
  'metrics-true': 'the metrics of a node count what it has done',
  'damage-noticed':
    'damaged files are refused, or read as they were written; a repair invents nothing, and reports what is lost',
  'shortage-reported':
    'a storage that lacks space or descriptors says so, goes on when they are back, and can be closed meanwhile',
  'client-limits':
    "a client sends what is within the server's limits, in order, in no empty frame and in no session of a former cluster, and refuses the rest",
  'client-active': 'a client with an open call is never idle, and ends the call by its deadline',
  'nothing-left':
    'an idle client has one connection; what was closed leaves no connection, timer, open file or needless file',
} as const;

export type AuditProperty = keyof typeof AUDIT_PROPERTIES;

export const assertAudit: (condition: boolean, property: AuditProperty, message: () => string) => void =
  assertProperty;

/** The code of the error with which a call fails, or `success`. */
export function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'success',
    (error: unknown) => (error as { readonly code?: string }).code ?? String(error),
  );
}
