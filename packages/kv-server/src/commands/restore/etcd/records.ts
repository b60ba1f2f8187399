import { permission } from '../../../api/etcd/messages.ts';
import {
  bool,
  bytes,
  int64,
  list,
  message,
  MessageType,
  type Fields,
  type Message,
} from '../../../api/grpc/message-type.ts';
import { GrpcError } from '../../../api/grpc/status.ts';
import { damaged } from './etcd-snapshot-error.ts';

/*
 * The formats of the values in etcd's buckets `lease`, `authUsers` and `authRoles`. The values in the bucket `key` use
 * the API's `KeyValue`.
 */

export const storedLease = new MessageType({ id: int64(1), seconds: int64(2) });

export const storedUser = new MessageType({
  name: bytes(1),
  password: bytes(2),
  roles: list(bytes(3)),
  options: message(4, new MessageType({ hasNoPassword: bool(1) })),
});

export const storedRole = new MessageType({ name: bytes(1), permissions: list(message(2, permission)) });

/** `what` names the record in the error. */
export function decodeRecord<All extends Fields>(
  type: MessageType<All>,
  value: Buffer,
  what: string,
): Message<All> {
  try {
    return type.decode(value);
  } catch (error) {
    throw error instanceof GrpcError ? damaged(`${what} is not readable`) : error;
  }
}

/**
 * An encoded revision is a main revision and a position within it, with `_` between them. Each number takes 8 bytes and
 * is big-endian.
 */
const REVISION_BYTES = 17;

/** The main revision in a key of the bucket `key`, or in a value of `meta`. */
export function revisionIn(encoded: Buffer): number {
  const extra = encoded.toString('latin1', REVISION_BYTES, REVISION_BYTES + 2);
  if (encoded.length < REVISION_BYTES || encoded[8] !== 0x5f || (extra !== '' && extra !== 't'))
    throw damaged('a revision is not readable');
  return Number(encoded.readBigUInt64BE(0));
}

/** Whether a key of the bucket `key` marks a deletion. */
export function isTombstone(encoded: Buffer): boolean {
  return encoded.length > REVISION_BYTES;
}
