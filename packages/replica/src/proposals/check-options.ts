import { ReplicaError, type ProposalId } from '../errors.ts';
import { describe, isUint32 } from '../machine/check-machine.ts';
import { MAX_UINT32 } from '../machine/limits.ts';
import type { CallOptions, ProposeOptions } from './types.ts';

const CALL_OPTIONS = ['timeoutMs', 'signal'];
const PROPOSE_OPTIONS = [...CALL_OPTIONS, 'session', 'sequence', 'level'];

/** Throws `invalid_argument` unless `options` are what `method` takes, as not every caller uses TypeScript. */
export function checkCallOptions(method: string, options: unknown, known = CALL_OPTIONS): CallOptions {
  if (options === undefined) return {};
  if (typeof options === 'function')
    throw invalid(`${method}() takes no callback; await the promise that it returns`);
  if (typeof options !== 'object' || options === null)
    throw invalid(`the options of ${method}() must be an object; got ${describe(options)}`);
  if (options instanceof AbortSignal) throw invalid(`pass the signal to ${method}() as { signal }`);
  for (const name of Object.keys(options))
    if (!known.includes(name))
      throw invalid(`${method}() has no option "${name}"; it has ${known.join(', ')}`);
  const { timeoutMs, signal } = options as Record<string, unknown>;
  if (timeoutMs !== undefined && !(typeof timeoutMs === 'number' && timeoutMs > 0))
    throw invalid(`timeoutMs must be a number above 0; got ${describe(timeoutMs)}`);
  if (signal !== undefined && !(signal instanceof AbortSignal))
    throw invalid(`signal must be an AbortSignal; got ${describe(signal)}`);
  return options;
}

/** As {@link checkCallOptions}, for `propose`. */
export function checkProposeOptions(
  given: unknown,
  newestLevel: number,
): { readonly options: CallOptions; readonly id: ProposalId | null; readonly level: number } {
  const options: ProposeOptions = checkCallOptions('propose', given, PROPOSE_OPTIONS);
  const { session, sequence, level = 1 } = options;
  if (!isUint32(level) || level > newestLevel)
    throw invalid(
      `level must be a whole number from 1 to ${newestLevel}, the level of this state machine; got ${describe(level)}`,
    );
  if (session === undefined && sequence === undefined) return { options, id: null, level };
  if (session === undefined || !Number.isSafeInteger(session) || session < 1)
    throw invalid(
      `session must be a number from openSession(), given with sequence; got ${describe(session)}`,
    );
  if (!isUint32(sequence))
    throw invalid(
      `sequence must be a whole number from 1 to ${MAX_UINT32}, given with session; got ${describe(sequence)}`,
    );
  return { options, id: { session, sequence }, level };
}

function invalid(message: string): ReplicaError {
  return new ReplicaError('invalid_argument', message);
}
