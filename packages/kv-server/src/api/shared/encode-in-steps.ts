import {
  ByteWriter,
  COMMAND_HEADER_BYTES,
  encodeCommand,
  encodeTransaction,
  stampSession,
  writeCommand,
  type Action,
  type Comparison,
  type Request,
  type IdempotencyKey,
  type Transaction,
} from '@seaworthy/client/wire';

import type { Throttle } from './work.ts';

/** Bytes copied in one step. Filling this much newly allocated memory takes a millisecond or more. */
const PIECE_BYTES = 262_144;
/** A command or value above this size counts as large, and is encoded and sent in steps. */
export const LARGE_VALUE_BYTES = 65_536;
const NOTHING = new Uint8Array(0);
const NO_PARTS: Transaction = { if: [], then: [], else: [] };
const LISTS = ['if', 'then', 'else'] as const;

/** Like `encodeCommand`, but copies a large body in throttled steps. */
export async function encodeCommandInSteps(
  request: Request,
  idempotencyKey: IdempotencyKey,
  throttle: Throttle,
): Promise<Uint8Array> {
  if (!('body' in request) || request.body.length <= PIECE_BYTES) {
    if ('value' in request) await throttle(request.value.length);
    return encodeCommand(request, idempotencyKey);
  }
  const head = new Uint8Array(COMMAND_HEADER_BYTES);
  writeCommand({ ...request, body: NOTHING }, head);
  stampSession(head, idempotencyKey);
  return await joinInSteps([head, request.body], throttle);
}

/** Like `encodeTransaction`, but in throttled steps. */
export async function encodeTransactionInSteps(
  transaction: Transaction,
  throttle: Throttle,
): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  for (const [at, name] of LISTS.entries()) {
    const items: readonly (Comparison | Action)[] = transaction[name];
    const length = new ByteWriter();
    length.uint(items.length);
    parts.push(length.finish());
    for (const item of items) {
      // Strip the three list lengths, one byte each, that surround an item encoded on its own.
      const alone = encodeTransaction({ ...NO_PARTS, [name]: [item] });
      parts.push(alone.subarray(at + 1, alone.length - (LISTS.length - 1 - at)));
      await throttle(alone.length);
    }
  }
  return await joinInSteps(parts, throttle);
}

async function joinInSteps(parts: readonly Uint8Array[], throttle: Throttle): Promise<Uint8Array> {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const joined = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
  let to = 0;
  for (const part of parts)
    for (let start = 0; start < part.length; start += PIECE_BYTES) {
      const piece = part.subarray(start, start + PIECE_BYTES);
      joined.set(piece, to);
      to += piece.length;
      await throttle(piece.length);
    }
  return joined;
}

/** Estimates the size of a transaction from its values. */
export function bytesOf({ if: comparisons, then, else: otherwise }: Transaction): number {
  let sum = 0;
  for (const { operand } of comparisons) if (typeof operand !== 'number') sum += operand.length;
  for (const action of [...then, ...otherwise]) {
    if (action.do === 'choose') sum += bytesOf(action);
    else if ('value' in action) sum += action.value.length;
  }
  return sum;
}
