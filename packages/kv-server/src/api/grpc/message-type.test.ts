import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import * as messages from '../etcd/messages.ts';
import { fromJson, toJson } from './message-json.ts';
import {
  bool,
  bytes,
  int64,
  list,
  message,
  MessageType,
  oneOf,
  optional,
  string,
  uint64,
} from './message-type.ts';
import { GrpcError } from './status.ts';

const inner = new MessageType({ text: string(1), numbers: list(int64(2)) });
const type = new MessageType({
  data: bytes(1),
  signed: int64(2),
  unsigned: uint64(3),
  maybe: optional(int64(4)),
  kind: oneOf(5, ['ONE', 'TWO']),
  is_so: bool(6),
  inner: message(7, inner),
  all: list(message(70, inner)),
});

/** Safe integers are numbers; all others are bigints. */
const exact = (value: bigint): number | bigint =>
  Number.isSafeInteger(Number(value)) ? Number(value) : value;
const innerValue = fc.record({
  text: fc.string({ unit: 'grapheme' }),
  numbers: fc.array(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map(exact)),
});
const value = fc.record({
  data: fc.uint8Array().map((array) => Buffer.from(array)),
  signed: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map(exact),
  unsigned: fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map(exact),
  maybe: fc.option(fc.maxSafeInteger(), { nil: undefined }),
  kind: fc.integer({ min: 0, max: 1 }),
  is_so: fc.boolean(),
  inner: fc.option(innerValue, { nil: undefined }),
  all: fc.array(innerValue, { maxLength: 4 }),
});

describe('protobuf messages', () => {
  it('are unchanged by a round trip through protobuf or JSON', async () => {
    await fc.assert(
      fc.property(value, (draft) => {
        const read = type.decode(type.encode(draft));
        expect({ ...read, data: Buffer.from(read.data) }).toEqual(draft);
        const fromText = fromJson(type, JSON.parse(toJson(type, draft)));
        expect({ ...fromText, data: Buffer.from(fromText.data) }).toEqual(draft);
      }),
      { numRuns: 300 },
    );
  });

  it('are encoded to the same bytes as in etcd', () => {
    const draft = { key: Buffer.from('k'), value: Buffer.from('v'), lease: 300, prev_kv: true };
    expect(messages.putRequest.encode(draft).toString('hex')).toBe('0a016b12017618ac022001');
    expect(messages.leaseGrantRequest.encode({ TTL: -1 }).toString('hex')).toBe('08ffffffffffffffffff01');
  });

  it('cause no error other than GrpcError when arbitrary bytes are decoded', async () => {
    const transaction = messages.txnRequest;
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), (encoded) => {
        try {
          transaction.decode(Buffer.from(encoded));
        } catch (error) {
          expect(error).toBeInstanceOf(GrpcError);
        }
      }),
      { numRuns: 3_000 },
    );
  });

  it('may have unknown fields, and packed numbers', () => {
    expect(inner.decode(Buffer.from('0a01611a03787878120301ac02', 'hex'))).toEqual({
      text: 'a',
      numbers: [1, 300],
    });
  });

  it('in JSON may use camelCase or snake_case names, but no value of the wrong type', () => {
    expect(fromJson(type, { isSo: true, kind: 'TWO', signed: '-5', unknown: 1 })).toMatchObject({
      is_so: true,
      kind: 1,
      signed: -5,
    });
    for (const wrong of [
      { data: '?' },
      { signed: 1.5 },
      { signed: 'x' },
      { is_so: 1 },
      { all: {} },
      { inner: [] },
      { inner: { text: 1 } },
    ])
      expect(() => fromJson(type, wrong)).toThrow(GrpcError);
  });
});
