import type { Entry } from '@seaworthy/core';

import { messageOf, ReplicaError } from '../errors.ts';
import { binarySnapshots } from './binary-snapshots.ts';
import { describe, expectSynchronous, invalidMachine } from './check-machine.ts';
import { jsonSnapshots } from './json-snapshots.ts';
import type { UserSnapshots } from './snapshot.ts';
import { whyNotJson } from './strict-json.ts';
import type { ApplyContext, BinaryStateMachine, JsonStateMachine } from './types.ts';

/** A user's state machine of either kind, in terms of bytes. */
export interface Adapter extends UserSnapshots {
  /** A copy of the command as bytes. Throws `invalid_argument`. */
  encode(command: unknown): Uint8Array;
  /** The command as `apply` will get it. */
  decode(payload: Uint8Array): unknown;
  apply(entry: Entry, payload: Uint8Array, context: ApplyContext): unknown;
}

const utf8 = new TextDecoder();

export function jsonAdapter(machine: JsonStateMachine): Adapter {
  const decode = (payload: Uint8Array): unknown => JSON.parse(utf8.decode(payload));
  return {
    encode(command) {
      const why = whyNotJson(command, 'command');
      if (why !== null) throw new ReplicaError('invalid_argument', why);
      return Buffer.from(JSON.stringify(command));
    },
    decode,
    apply({ index }, payload, context) {
      let result: unknown;
      try {
        result = machine.apply(decode(payload), context);
      } catch (cause) {
        throw applyFailed(index, utf8.decode(payload.subarray(0, 200)), cause);
      }
      expectSynchronous('apply', result);
      return result;
    },
    ...jsonSnapshots(machine),
  };
}

export function binaryAdapter(machine: BinaryStateMachine): Adapter {
  return {
    encode(command) {
      if (command instanceof Uint8Array) return Buffer.from(command);
      throw new ReplicaError(
        'invalid_argument',
        `the command must be a Uint8Array, since snapshot() of the state machine returns bytes; got ${describe(command)}`,
      );
    },
    decode: (payload) => Buffer.from(payload),
    apply(entry, data) {
      let results: unknown;
      try {
        results = machine.apply([{ ...entry, data }]);
      } catch (cause) {
        throw applyFailed(entry.index, `0x${Buffer.from(data.subarray(0, 100)).toString('hex')}`, cause);
      }
      expectSynchronous('apply', results);
      if (!Array.isArray(results) || results.length !== 1)
        throw invalidMachine(
          `apply() returned ${describe(results)} for the one entry at index ${entry.index}. A state machine whose snapshot() returns bytes gets an array of entries, and returns an array with a result for each`,
        );
      expectSynchronous('apply', results[0]);
      return results[0] as unknown;
    },
    ...binarySnapshots(machine),
  };
}

function applyFailed(index: number, command: string, cause: unknown): ReplicaError {
  return new ReplicaError(
    'apply_failed',
    `apply() threw at index ${index}, on the command ${command}: ${messageOf(cause)}. The command is committed, so every member stops at it, also after a restart. Change apply() to return a refusal for it, and start the members again; validate() keeps such commands out of the log`,
    { cause },
  );
}
