// Every entry and snapshot of a replica begins with three bytes:
//
//   offset  value
//   0       `0xd3`
//   1       in an entry, 1; in a snapshot, the cluster's format
//   2       the kind of the machine: 1 JSON, 2 binary
//
// A replica stops with `unreadable_data` if it finds another prefix, or an entry of unknown type or length. A member
// proposes nothing until it has applied the log. A member with the wrong kind of machine therefore finds an unexpected
// prefix and stops before it can write an entry of its own, which would stop the other members.
//
// The _format_ is the version of the layouts and rules in this folder. A cluster begins with format 1. Members announce
// the newest format that they know in the peer handshake. Once all members know format 2, the leader writes an entry
// that raises the format. From then on, the members refuse a peer that knows only format 1.
import { ReplicaError } from '../errors.ts';

/** Whether a state machine takes JSON values or bytes. */
export type MachineKind = 'json' | 'binary';

const MAGIC = 0xd3;
/**
 * The newest format that this library knows. A cluster begins with format 1. The leader raises the format only once all
 * members support the new format, because all members must handle sessions and clocks in the same way.
 */
export const NEWEST_FORMAT = 2;
const KINDS = { json: 1, binary: 2 } as const;

/** Writes the three bytes with which every entry and snapshot begins. */
export function writePrefix(bytes: Uint8Array, kind: MachineKind, format = 1): void {
  bytes[0] = MAGIC;
  bytes[1] = format;
  bytes[2] = KINDS[kind];
}

/** Why a state machine of this kind cannot read data with this prefix; null if it can. */
export function whyUnreadable(bytes: Uint8Array, kind: MachineKind): string | null {
  if (bytes[0] !== MAGIC)
    return 'it was not written by a replica. Give this replica a data directory of its own';
  const { 1: format = 0 } = bytes;
  if (format < 1 || format > NEWEST_FORMAT) return unknown(`format ${format}`);
  if (bytes[2] === KINDS[kind]) return null;
  const [stored, given] = kind === 'json' ? ['bytes', 'JSON'] : ['JSON', 'bytes'];
  return `it is for a state machine whose snapshot() returns ${stored}, and this one returns ${given}. A cluster cannot switch between JSON and bytes, so start the state machine that wrote the data`;
}

/** The explanation for data that only a later release can have written. */
export function unknown(what: string): string {
  return `${what} is unknown. Start this member with the release of @seaworthy/replica that the others have`;
}

/** The error for unreadable data. It stops the replica, because skipping the data would make the replica diverge. */
export function unreadable(what: string, why: string): ReplicaError {
  return new ReplicaError('unreadable_data', `${what} cannot be read: ${why}`);
}
