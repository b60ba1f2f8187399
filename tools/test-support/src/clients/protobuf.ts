// The few messages of etcd's version 3 API that a load needs, written by hand from its field numbers.

const VARINT = 0;
const BYTES = 2;
const COMPARE_TARGET_VALUE = 3;

/** Also accepts a BigInt, because ids have 64 bits. */
function varint(value: number | bigint): Buffer {
  if (value < SHORT.length) return SHORT[Number(value)] as Buffer;
  return encodeVarint(value);
}

/**
 * Small numbers, such as tags and lengths, are encoded only once, because the load generator shares the cores with the
 * servers.
 */
const SHORT = Array.from({ length: 2048 }, (_, value) => encodeVarint(value));

function encodeVarint(value: number | bigint): Buffer {
  const bytes = [];
  let rest = BigInt(value);
  for (; rest > 127n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  bytes.push(Number(rest));
  return Buffer.from(bytes);
}

export function bytesField(field: number, bytes: Buffer): Buffer {
  return Buffer.concat([varint((field << 3) | BYTES), varint(bytes.length), bytes]);
}

export function textField(field: number, text: string): Buffer {
  return bytesField(field, Buffer.from(text));
}

export function numberField(field: number, value: number | bigint): Buffer {
  return Buffer.concat([varint((field << 3) | VARINT), varint(value)]);
}

/** The end of the range of all keys that begin with `prefix`, whose last character must be ASCII. */
export function endOf(prefix: string): string {
  return prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
}

export function putRequest(key: Buffer, value: Buffer): Buffer {
  return Buffer.concat([bytesField(1, key), bytesField(2, value)]);
}

/** A transaction that writes pairs of key and value. */
export function putAllRequest(pairs: readonly (readonly [string, Buffer])[]): Buffer {
  return Buffer.concat(
    pairs.map(([key, value]) => bytesField(2, bytesField(2, putRequest(Buffer.from(key), value)))),
  );
}

export function rangeRequest(key: Buffer, serializable: boolean): Buffer {
  return serializable ? Buffer.concat([bytesField(1, key), numberField(7, 1)]) : bytesField(1, key);
}

/** Up to `limit` keys from `key` on. */
export function pageRequest(key: Buffer, limit: number): Buffer {
  return Buffer.concat([bytesField(1, key), bytesField(2, Buffer.of(0)), numberField(3, limit)]);
}

/**
 * A transaction that, if the key has the value `expected`, writes `value` to the key, reads the key, and writes `value`
 * to the key `other`.
 */
export function transactionRequest(key: Buffer, expected: Buffer, value: Buffer, other: Buffer): Buffer {
  const compare = [numberField(2, COMPARE_TARGET_VALUE), bytesField(3, key), bytesField(7, expected)];
  return Buffer.concat([
    bytesField(1, Buffer.concat(compare)),
    bytesField(2, bytesField(2, putRequest(key, value))),
    bytesField(2, bytesField(1, rangeRequest(key, false))),
    bytesField(2, bytesField(2, putRequest(other, value))),
  ]);
}

export function leaseRequest(seconds: number): Buffer {
  return numberField(1, seconds);
}

export function keepAliveRequest(id: number | bigint): Buffer {
  return numberField(1, id);
}

/** Asks for the changes of all keys that begin with `prefix`. */
export function watchRequest(prefix: Buffer): Buffer {
  return bytesField(1, Buffer.concat([bytesField(1, prefix), textField(2, endOf(prefix.toString()))]));
}

/** Compare and set: writes `value` if the key has the value `expected`, and otherwise reads the key. */
export function casRequest(key: Buffer, expected: Buffer, value: Buffer): Buffer {
  const compare = [numberField(2, COMPARE_TARGET_VALUE), bytesField(3, key), bytesField(7, expected)];
  return Buffer.concat([
    bytesField(1, Buffer.concat(compare)),
    bytesField(2, bytesField(2, putRequest(key, value))),
    bytesField(3, bytesField(1, rangeRequest(key, false))),
  ]);
}

/**
 * Whether a message has a value for the top-level field `field`. For example, `succeeded` of a transaction and `kvs` of
 * a range are both field 2.
 */
export function hasField(message: Buffer, field: number): boolean {
  for (let at = 0; at < message.length;) {
    const tag = message[at++] as number;
    if (tag >>> 3 === field) return true;
    const [value, next] = readVarint(message, at);
    at = (tag & 7) === BYTES ? next + value : next;
  }
  return false;
}

/** All values of the top-level field `field` of a message. The field must be length-delimited. */
export function fieldsIn(message: Buffer, field: number): Buffer[] {
  const found = [];
  for (let at = 0; at < message.length;) {
    const [tag, start] = readVarint(message, at);
    const [value, next] = readVarint(message, start);
    at = (tag & 7) === BYTES ? next + value : next;
    if (Math.floor(tag / 8) === field) found.push(message.subarray(next, at));
  }
  return found;
}

/** The number in `field` of a message, as a BigInt. Undefined if the field is absent. */
export function numberIn(message: Buffer, field: number): bigint | undefined {
  for (let at = 0; at < message.length;) {
    const tag = message[at++] as number;
    if (tag >>> 3 === field) {
      let value = 0n;
      for (let shift = 0n; ; shift += 7n) {
        const byte = message[at++] as number;
        value |= BigInt(byte & 127) << shift;
        if (byte < 128) return value;
      }
    }
    const [value, next] = readVarint(message, at);
    at = (tag & 7) === BYTES ? next + value : next;
  }
  return undefined;
}

function readVarint(bytes: Buffer, start: number): [value: number, next: number] {
  let value = 0;
  let at = start;
  for (let shift = 1; ; shift *= 128) {
    const byte = bytes[at++];
    if (byte === undefined) throw new RangeError('the message ends within a number');
    value += (byte & 127) * shift;
    if (byte < 128) return [value, at];
  }
}
