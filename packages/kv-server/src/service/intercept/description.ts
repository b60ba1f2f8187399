import {
  CommandReader,
  decodeTransaction,
  decodeWatch,
  NATIVE_SHAPE,
  WIDE_SHAPE,
  WireError,
  type ErrorReply,
  type Limits,
  type WatchRequest,
} from '@seaworthy/client/wire';

import { partsOf, type CommandPart } from '../../machine/access/command-parts.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { BASE_KEYS, scaleOf } from '../../machine/transactions/limits.ts';
import { refusal } from '../refusals.ts';
import {
  bytesOfOperations,
  operationsOf,
  usedLeases,
  usesLeasedKeys,
  type Operations,
} from './operations.ts';

/**
 * What the interceptors will see of a request. The operations can take a hundred times the bytes of the request, so they
 * are built only when there is memory for them.
 */
export interface Description {
  readonly name: string;
  readonly subject?: string;
  readonly isWrite: boolean;
  /** Whether the request needs no leader. */
  readonly isLocal: boolean;
  readonly hasConditions: boolean;
  /** Whether the operations include the keys of a lease, and so depend on the state. */
  readonly hasLeasedKeys: boolean;
  /** The memory that the result of `build` takes. */
  readonly bytes: number;
  readonly build: () => Operations;
}

const NO_OPERATIONS: Operations = { keys: Object.freeze([]), operations: Object.freeze([]) };

/** Describes an administrative action. It is local, because a cluster without a leader must remain repairable. */
export function describeAction(name: string, subject: string): Description {
  const build = (): Operations => NO_OPERATIONS;
  return {
    name,
    subject,
    isWrite: true,
    isLocal: true,
    hasConditions: false,
    hasLeasedKeys: false,
    bytes: 0,
    build,
  };
}

/**
 * Describes a command, or returns its refusal if it is invalid. Returns null if the command only manages a session, asks
 * for the revision, or is a heartbeat.
 */
export function describeCommand(
  encoded: Uint8Array,
  isWide: boolean,
  source: { readonly limits: Limits; readonly stateMachine: KvStateMachine },
): Description | ErrorReply | null {
  const { limits, stateMachine: machine } = source;
  const read = (): CommandReader => new CommandReader().read(encoded, limits);
  const decode = (command: CommandReader): CommandPart[] =>
    partsOf(command, (body) => decodeTransaction(body, limits, isWide ? WIDE_SHAPE : NATIVE_SHAPE));
  try {
    const command = read();
    const { op, isSerializable } = command;
    if (op === 'watch' && isHeartbeat(decodeWatch(command.body, limits))) return null;
    // No closure may use `parts`, or a waiting request would keep them.
    const parts = decode(command);
    const [first] = parts;
    if (first === undefined) return null;
    const hasLeasedKeys = parts.some(usesLeasedKeys);
    if (hasLeasedKeys) checkLeasedKeys(parts, machine);
    return {
      name: parts.length === 1 ? first.name : 'transaction',
      isWrite: op !== 'get' && op !== 'query' && op !== 'watch',
      isLocal: op === 'watch' || isSerializable,
      hasConditions: parts.some(({ name }) => name === 'compare'),
      hasLeasedKeys,
      bytes: bytesOfOperations(parts, machine.leasedKeys),
      build: () => operationsOf(decode(read()), machine.leasedKeys),
    };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return refusal(error.code, error.message);
  }
}

/** Without this limit, a short transaction could make the node describe every key of the store. */
function checkLeasedKeys(parts: readonly CommandPart[], { leasedKeys, settings }: KvStateMachine): void {
  const leases = new Set(usedLeases(parts, leasedKeys).map(([, lease]) => lease));
  const most = BASE_KEYS * scaleOf(settings);
  if (leases.size > 1 && [...leases].reduce((sum, { keys }) => sum + keys.size, 0) > most)
    throw new WireError(
      'transaction_too_large',
      `the leases of a transaction have more than ${most} keys, which is too many for the server's interceptors`,
    );
}

/** While the client library watches, it sends this poll twice a second, and repeats it immediately after a refusal. */
function isHeartbeat({ range, only, since, previous, stays = false }: WatchRequest): boolean {
  const isOfKeyZero = range.end === null && range.key.length === 1 && range.key[0] === 0;
  return isOfKeyZero && only === 'deletes' && since === 0 && !previous && !stays;
}
