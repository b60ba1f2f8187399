import { RaftError } from '../errors.ts';
import type { StateMachine } from '../ports/state-machine.ts';
import type { Entry } from '../raft/types.ts';
import { isPromise, kindOf } from './values.ts';

/**
 * Applies commands. Fails with `invalid_argument` unless the machine synchronously returns one result for each command.
 */
export function applyCommands<Result>(
  machine: Pick<StateMachine<Result>, 'apply'>,
  commands: readonly Entry[],
): readonly Result[] {
  const given: unknown = machine.apply(commands);
  const isList = Array.isArray(given) || (ArrayBuffer.isView(given) && 'length' in given);
  const results = given as readonly Result[];
  // Promises are refused. Their work would happen at a different time on each node, and reads would not wait for it.
  if (isList ? results.some(isPromise) : isPromise(given))
    throw new RaftError(
      'invalid_argument',
      'the state machine returned a promise; apply() must be synchronous',
    );
  if (isList && results.length === commands.length) return results;
  throw new RaftError(
    'invalid_argument',
    `${commands.length} commands gave ${isList ? `${results.length} results` : kindOf(given)}; apply() of the state machine ` +
      'gets an array of entries, and must return an array with one result for each, such as entries.map(…)',
  );
}
