import { ReplicaError } from '../errors.ts';

/** Whether a state machine takes JSON values or bytes. */
export type MachineKind = 'json' | 'binary';

const MAGIC = 0xd3;
const FORMAT = 1;
const KINDS = { json: 1, binary: 2 } as const;

/** Writes the three bytes with which every entry and snapshot begins. */
export function writePrefix(bytes: Uint8Array, kind: MachineKind): void {
  bytes[0] = MAGIC;
  bytes[1] = FORMAT;
  bytes[2] = KINDS[kind];
}

/** Why a state machine of this kind cannot read data that begin so; null if it can. */
export function whyUnreadable(bytes: Uint8Array, kind: MachineKind): string | null {
  if (bytes[0] !== MAGIC)
    return 'it was not written by a replica. Give this replica a data directory of its own';
  if (bytes[1] !== FORMAT) return unknown(`format ${bytes[1]}`);
  if (bytes[2] === KINDS[kind]) return null;
  const [stored, given] = kind === 'json' ? ['bytes', 'JSON'] : ['JSON', 'bytes'];
  return `it is for a state machine whose snapshot() returns ${stored}, and this one returns ${given}. A cluster keeps its kind: start the state machine that wrote the data`;
}

/** The reason for something that only a later release can have written. */
export function unknown(what: string): string {
  return `${what} is unknown. Start this member with the release of @seaworthy/replica that the others have`;
}

/** Stops the replica: skipping the data would make it diverge. */
export function unreadable(what: string, why: string): ReplicaError {
  return new ReplicaError('unreadable_data', `${what} cannot be read: ${why}`);
}
