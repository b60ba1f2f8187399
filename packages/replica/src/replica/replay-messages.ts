import { invalidMachine } from '../machine/check-machine.ts';
import type { ReplicaEvent } from './types.ts';

const REMEDY =
  "Set the option replay: to 'after' if apply() uses what the program sets up after startReplica(), and otherwise to 'before'";

export const UNVERIFIED_REPLAY: ReplicaEvent = {
  type: 'warning',
  code: 'replay_unverified',
  message: `the log was applied once, before startReplica() resolved, and no stored digest could confirm the outcome. The state is wrong if apply() has skipped work because the program was not set up yet. ${REMEDY}`,
};

/** The warning for a repeated replay. `why` says what was wrong with the first replay. */
export function postponedReplay(why: string): ReplicaEvent {
  const message = `the replay before startReplica() resolved may be wrong, so the state machine is reset and the log is applied again: ${why}. ${REMEDY}`;
  return { type: 'warning', code: 'replay_postponed', message };
}

export function untrustedReplay(what: 'results' | 'state'): Error {
  return invalidMachine(
    `the log was applied a second time, and the ${what} matched neither the stored digest nor the first replay. Either apply() is not deterministic, as with Date.now(), or restore() has not undone the first replay: it must replace the whole state. The data are intact, and the log is applied only once if the option replay is set. ${REMEDY}`,
  );
}
