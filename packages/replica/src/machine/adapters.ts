import type { Entry } from '@seaworthy/core';

import { messageOf, ReplicaError } from '../errors.ts';
import { binarySnapshots } from './binary-snapshots.ts';
import { describe, expectSynchronous, invalidMachine } from './check-machine.ts';
import { jsonSnapshots } from './json-snapshots.ts';
import type { UserSnapshots } from './snapshot.ts';
import { whyNotJson } from './strict-json.ts';
import type { ApplyContext, BinaryStateMachine, JsonStateMachine } from './types.ts';

/** A command that has passed deduplication, together with the log's time and level at that command. */
export interface UserCommand extends Omit<ApplyContext, 'index'> {
  readonly entry: Entry;
  readonly payload: Uint8Array;
}

/** Presents a user's state machine, JSON or binary, as one that takes bytes. */
export interface Adapter extends UserSnapshots {
  /** Encodes the command as bytes that are a copy of it. Throws `invalid_argument` if it cannot be encoded. */
  encode(command: unknown): Uint8Array;
  /** The command as `apply` will get it. */
  decode(payload: Uint8Array): unknown;
  /** False if a result may refer to the state, and so must be encoded before the next command runs. */
  readonly takesBatches: boolean;
  apply(commands: readonly UserCommand[]): readonly unknown[];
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
    takesBatches: false,
    apply: (commands) =>
      commands.map(({ entry: { index }, payload, time, level }) => {
        let result: unknown;
        try {
          result = machine.apply(decode(payload), { index, time, level });
        } catch (cause) {
          throw applyFailed(
            `at index ${index}, on the command ${utf8.decode(payload.subarray(0, 200))}`,
            cause,
          );
        }
        expectSynchronous('apply', result);
        return result;
      }),
    ...jsonSnapshots(machine),
  };
}

/**
 * Copies the bytes into a separate allocation. `Buffer.from` would use a slab of Node's buffer pool, and a state that
 * keeps the copy would then keep the whole slab alive.
 */
function copyOf(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  copy.set(bytes);
  return copy;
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
    takesBatches: machine.takesBatches === true,
    apply(commands) {
      // The machine gets a copy, because the payload is a view of the log's own bytes, which may still have to be sent
      // to followers.
      const entries = commands.map(({ entry: { index, term, kind }, payload, time, level }) => ({
        index,
        term,
        kind,
        data: copyOf(payload),
        time,
        level,
      }));
      let results: unknown;
      try {
        results = machine.apply(entries);
      } catch (cause) {
        throw applyFailed(describeBatch(commands), cause);
      }
      expectSynchronous('apply', results);
      if (!Array.isArray(results) || results.length !== commands.length)
        throw invalidMachine(
          `apply() returned ${describe(results)} ${describeBatch(commands)}. A state machine whose snapshot() returns bytes gets an array of entries, and returns an array with a result for each`,
        );
      for (const result of results) expectSynchronous('apply', result);
      return results as unknown[];
    },
    ...binarySnapshots(machine),
  };
}

function describeBatch(commands: readonly UserCommand[]): string {
  const [{ entry, payload }, last] = [commands[0] as UserCommand, commands.at(-1) as UserCommand];
  return commands.length === 1
    ? `at index ${entry.index}, on the command 0x${Buffer.from(payload.subarray(0, 100)).toString('hex')}`
    : `on the ${commands.length} commands from index ${entry.index} to ${last.entry.index}`;
}

function applyFailed(where: string, cause: unknown): ReplicaError {
  return new ReplicaError(
    'apply_failed',
    `apply() threw ${where}: ${messageOf(cause)}. The command is committed, so every member stops at it, even after a restart. Change apply() to return a refusal for it, and start the members again. Use validate() to keep such commands out of the log`,
    { cause },
  );
}
