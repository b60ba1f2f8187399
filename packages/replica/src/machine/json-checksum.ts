import { checksumOf, EMPTY_CHECKSUM, mix, withText } from './checksum.ts';
import { childOf, JsonSplitter, PIECE_SIZE } from './json-splitter.ts';
import { MAX_DEPTH } from './strict-json.ts';

const SEEDS = { null: 1, false: 2, true: 3, number: 4, string: 5, array: 6, object: 7 } as const;

const float = new DataView(new ArrayBuffer(8));

/**
 * A 32-bit checksum that is the same for equal JSON values. It ignores the order of an object's keys, properties that
 * are `undefined`, and the sign of 0. These may differ between a member that restored a snapshot and a member that did
 * not.
 */
export function jsonChecksum(value: unknown): number {
  switch (typeof value) {
    case 'string':
      return mix(SEEDS.string, withText(EMPTY_CHECKSUM, value, 0, value.length));
    case 'number':
      if ((value | 0) === value) return mix(SEEDS.number, value);
      if (!Number.isFinite(value)) return SEEDS.null;
      float.setFloat64(0, value);
      return mix(mix(SEEDS.number, float.getInt32(0)), float.getInt32(4));
    case 'boolean':
      return value ? SEEDS.true : SEEDS.false;
    case 'object':
      return value === null ? SEEDS.null : checksumOfObject(value);
    case 'bigint':
      return jsonChecksum(String(value));
    case 'undefined':
    case 'function':
    case 'symbol':
      return SEEDS.null;
  }
}

/**
 * Computes {@link jsonChecksum}, and yields after each piece of work. Throws if `value` has a cycle or is nested too
 * deeply.
 */
export function jsonChecksumInPieces(
  value: unknown,
  pieceSize = PIECE_SIZE,
): Generator<void, number, undefined> {
  return inPieces(value, new JsonSplitter(pieceSize), []);
}

function* inPieces(
  value: unknown,
  splitter: JsonSplitter,
  ancestors: readonly unknown[],
): Generator<void, number, undefined> {
  if (splitter.isSmall(value)) return jsonChecksum(value);
  if (typeof value === 'string') {
    let sum = EMPTY_CHECKSUM;
    for (let at = 0; at < value.length; at += splitter.pieceSize) {
      yield;
      sum = withText(sum, value, at, Math.min(value.length, at + splitter.pieceSize));
    }
    return mix(SEEDS.string, sum);
  }
  if (ancestors.length === MAX_DEPTH || ancestors.includes(value))
    throw new TypeError(`the state has a cycle, or is nested more than ${MAX_DEPTH} deep`);
  const parent = value as object;
  let sum: number = Array.isArray(parent) ? SEEDS.array : SEEDS.object;
  for (const { keys, from, to, isLarge } of splitter.runsOf(parent)) {
    yield;
    const child = isLarge ? childOf(parent, keys, from) : undefined;
    sum =
      child === undefined
        ? withChildren(sum, parent, keys, from, to)
        : withChild(sum, keys?.[from], yield* inPieces(child, splitter, [...ancestors, parent]));
  }
  return sum;
}

function checksumOfObject(parent: object): number {
  if (Array.isArray(parent)) return withChildren(SEEDS.array, parent, null, 0, parent.length);
  // A snapshot cannot hold dates or bytes. They are hashed anyway, so that a difference in them is found even before a
  // snapshot is taken.
  // eslint-disable-next-line no-restricted-globals -- no clock is read
  if (parent instanceof Date) return jsonChecksum(parent.getTime());
  if (ArrayBuffer.isView(parent))
    return checksumOf(new Uint8Array(parent.buffer, parent.byteOffset, parent.byteLength));
  const keys = Object.keys(parent);
  return withChildren(SEEDS.object, parent, keys, 0, keys.length);
}

function withChildren(
  before: number,
  parent: object,
  keys: readonly string[] | null,
  from: number,
  to: number,
): number {
  let sum = before;
  for (let at = from; at < to; at++) {
    const child = childOf(parent, keys, at);
    if (keys === null || child !== undefined) sum = withChild(sum, keys?.[at], jsonChecksum(child));
  }
  return sum;
}

/** Array elements are chained, so that their order matters. Properties are summed, so that their order does not. */
function withChild(sum: number, key: string | undefined, child: number): number {
  return key === undefined
    ? mix(sum, child)
    : (sum + mix(withText(EMPTY_CHECKSUM, key, 0, key.length), child)) | 0;
}
