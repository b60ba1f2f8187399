import { ReplicaError } from '../errors.ts';
import { describe, isUint32 } from '../machine/check-machine.ts';
import { MAX_UINT32 } from '../machine/limits.ts';
import type { CallOptions, Proposed, ProposeOptions } from './types.ts';

const CALL_OPTIONS = ['timeoutMs', 'signal'];
const PROPOSE_OPTIONS = [...CALL_OPTIONS, 'session', 'sequence', 'acknowledged', 'level'];

/**
 * Throws `invalid_argument` unless `options` are valid for `method`. The check is needed because not every caller uses
 * TypeScript.
 */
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
): Proposed & { readonly options: CallOptions } {
  const options: ProposeOptions = checkCallOptions('propose', given, PROPOSE_OPTIONS);
  const { session, sequence, acknowledged = 0, level = 1 } = options;
  if (!isUint32(level) || level > newestLevel)
    throw invalid(
      `level must be a whole number from 1 to ${newestLevel}, the level of this state machine; got ${describe(level)}`,
    );
  if (session === undefined && sequence === undefined && acknowledged === 0)
    return { options, id: null, acknowledged, level };
  if (!isSessionId(session))
    throw invalid(
      `session must be a number from openSession(), given with sequence; got ${describe(session)}`,
    );
  if (!isUint32(sequence))
    throw invalid(
      `sequence must be a whole number from 1 to ${MAX_UINT32}, given with session; got ${describe(sequence)}`,
    );
  if (acknowledged !== 0 && !(isUint32(acknowledged) && acknowledged < sequence))
    throw invalid(
      `acknowledged must be a whole number from 0 to ${sequence - 1}, below sequence; got ${describe(acknowledged)}`,
    );
  return { options, id: { session, sequence }, acknowledged, level };
}

/** Throws `invalid_argument` unless `session` is a valid argument for `closeSession`. */
export function checkSession(session: unknown): void {
  if (!isSessionId(session))
    throw invalid(`closeSession() takes a number from openSession(); got ${describe(session)}`);
}

function isSessionId(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 1;
}

function invalid(message: string): ReplicaError {
  return new ReplicaError('invalid_argument', message);
}
