import {
  COMMAND_HEADER_BYTES,
  decodeCommand,
  decodeOutcomes,
  decodeTransaction,
  type Action,
  type Outcome,
  type Reply,
  type Transaction,
} from '@seaworthy/client/wire';

import { recordsIn } from '../../../../packages/chaos/src/seaworthy/simulation/access/read-entry.ts';
import { loggedOperations } from './machine-sources.ts';

const OPERATIONS = loggedOperations();
const WITHOUT_REPLY: readonly string[] = ['sender', 'traces'];

/** The commands in an entry that the state machine has executed, named as in `commandsOfMachine`. */
export function appliedIn(entry: Uint8Array, replies: readonly Reply[]): readonly string[] {
  const names = OPERATIONS.get(entry[0] as number) === 'batch' ? ['batch'] : [];
  const waiting = [...replies];
  for (const record of recordsIn(Buffer.from(entry))) {
    const name = OPERATIONS.get(record[0] as number) ?? 'unknown';
    const reply = WITHOUT_REPLY.includes(name) ? null : waiting.shift();
    if (reply?.ok === false) continue;
    names.push(name);
    const body = record.subarray(COMMAND_HEADER_BYTES);
    if (name === 'access') names.push(`access ${(JSON.parse(body.toString()) as { do: string }).do}`);
    // Skip transactions in a session, because a session may repeat the stored answer of another transaction.
    if (name === 'txn' && reply?.answer.result !== undefined && decodeCommand(record).session === 0)
      names.push(
        ...actionsIn(decodeTransaction(body), reply.answer.succeeded, decodeOutcomes(reply.answer.result)),
      );
  }
  return names;
}

/** The actions of the branches that were taken. */
function actionsIn(
  transaction: Transaction,
  succeeded: boolean,
  outcomes: readonly Outcome[],
): readonly string[] {
  return (succeeded ? transaction.then : transaction.else).flatMap((action, position) => {
    const outcome = outcomes[position];
    const isNested = action.do === 'choose' && outcome?.did === 'choose';
    return [
      `txn ${nameOf(action)}`,
      ...(isNested ? actionsIn(action, outcome.succeeded, outcome.outcomes) : []),
    ];
  });
}

function nameOf(action: Action): string {
  if (action.do === 'choose' && action.first === true) return 'choose-first';
  return action.do === 'grant' && action.alias !== undefined ? 'grant-as' : action.do;
}
