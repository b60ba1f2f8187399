import { COMMAND_HEADER_BYTES, OPERATION_NUMBERS } from '@seaworthy/client/wire';
import type { SeededRandom } from '@seaworthy/core/testing';

import { encodeLeaseId, numberOfLease } from '../../api/etcd/lease-ids.ts';

export const LONG_LEASE: bigint = 2n ** 63n - 1n;
/**
 * The lease ids to use. There are only a few, so that commands often refer to the same keys and leases as other
 * commands, including commands that were sent through other APIs.
 */
export const LEASES: readonly number[] = [
  1,
  2 ** 32,
  2 ** 52,
  numberOfLease(LONG_LEASE),
  Number.MAX_SAFE_INTEGER,
];
export const KEYS: readonly Buffer[] = [
  'a',
  'a',
  'b',
  'a/1',
  '\0',
  '\xff',
  '\xff\xff',
  '\xef\xbb\xbf',
  '"\\\n',
  'k'.repeat(4_096),
].map((text) => Buffer.from(text, 'latin1'));
export const VALUES: readonly Buffer[] = [
  '',
  '1',
  '-0',
  '9007199254740991',
  '\xc0\x80',
  '\xed\xa0\x80',
  'v'.repeat(16_400),
].map((text) => Buffer.from(text, 'latin1'));
export const NUMBERS: readonly number[] = [
  0,
  0,
  0,
  1,
  2,
  127,
  128,
  2 ** 31,
  2 ** 32 - 1,
  2 ** 32,
  2 ** 52,
  Number.MAX_SAFE_INTEGER,
];
/**
 * The probability that a field is malformed. It is low because a command has many fields, and most commands should
 * reach the log.
 */
export const ILL_FORMED = 0.03;

const FLOATS = [NaN, Infinity, -Infinity, -0, -1, 0.5, 2 ** 53, Number.MAX_VALUE, Number.MIN_VALUE];
const OVERLONG = [7, 8, 149, 300].map((length) => [...Array<number>(length).fill(0x80), 1]);
const BAD_NUMBERS = [...OVERLONG, [0x80, 0], varint(2 ** 53), varint(2 ** 64), [0xff]];
const ALIASES = [Uint8Array.of(1), new Uint8Array(8), new Uint8Array(64), encodeLeaseId(LONG_LEASE)];

type Bytes = readonly number[];

function varint(value: number): Bytes {
  return value < 128 ? [value] : [128 + (value % 128), ...varint(Math.floor(value / 128))];
}

/** Writes commands of the native protocol byte by byte, including commands that no client library would produce. */
export class NativeCommands {
  readonly #random: SeededRandom;
  readonly #session: number;
  readonly #revision: () => number;
  #sequence = 0;

  constructor(random: SeededRandom, session: number, revision: () => number) {
    this.#random = random;
    this.#session = session;
    this.#revision = revision;
  }

  next(): Buffer {
    const random = this.#random;
    const op = random.chance(0.7)
      ? 'txn'
      : random.pick(['put', 'append', 'delete', 'cas', 'get', 'query'] as const);
    const hasBody = op === 'txn' || op === 'query';
    const key = hasBody ? Buffer.alloc(0) : random.pick(KEYS);
    const value = hasBody ? this.#transaction(1) : op === 'get' || op === 'delete' ? [] : random.pick(VALUES);
    const header = Buffer.alloc(COMMAND_HEADER_BYTES);
    // The operations from 0xf0 on are written only by servers, which must not accept them from a client.
    header[0] = this.#field(OPERATION_NUMBERS[op], [0, 1, 0xf0, 0xf1, 0xf2, 0xf3, 0xf4, 0xf5]);
    header[1] = this.#field(0, [1, 2, 128, 255]);
    header.writeUInt32LE(this.#field(++this.#sequence, [0, 1, 2 ** 31, 2 ** 32 - 1]), 4);
    header.writeDoubleLE(this.#field(0, FLOATS), 8);
    header.writeDoubleLE(this.#field(random.pick([0, this.#session]), FLOATS), 16);
    header.writeUInt32LE(this.#field(0, [this.#sequence, 2 ** 32 - 1]), 24);
    header.writeUInt32LE(this.#field(key.length, [0, 4_097, 2 ** 32 - 1]), 28);
    return Buffer.concat([header, key, Buffer.alloc(op === 'cas' ? 4 : 0), Buffer.from(value)]);
  }

  #field<Value>(wellFormed: Value, others: readonly Value[]): Value {
    return this.#random.chance(ILL_FORMED) ? this.#random.pick(others) : wellFormed;
  }

  #number(choices: readonly number[]): Bytes {
    return this.#field(varint(this.#random.pick(choices)), BAD_NUMBERS);
  }

  #byte(count: number): number {
    return this.#field(this.#random.below(count), [count, 255]);
  }

  #bytes(choices: readonly Uint8Array[]): Bytes {
    const bytes = this.#field(this.#random.pick(choices), [new Uint8Array(0), new Uint8Array(4_097)]);
    return [...varint(bytes.length), ...bytes];
  }

  #range(): Bytes {
    const kind = this.#byte(3);
    return [kind, ...this.#bytes(KEYS), ...(kind === 1 ? this.#bytes(KEYS) : [])];
  }

  #list(lengths: readonly number[], item: () => Bytes): Bytes {
    const length = this.#random.pick(lengths);
    return [...this.#number([length]), ...Array.from({ length }, item).flat()];
  }

  #transaction(depth: number): Bytes {
    const comparison = (): Bytes => {
      const aspect = this.#byte(5);
      return [
        aspect,
        this.#byte(4),
        ...this.#range(),
        ...(aspect === 0 ? this.#bytes(VALUES) : this.#number(NUMBERS)),
      ];
    };
    const action = (): Bytes => this.#action(depth);
    return [
      ...this.#list([0, 0, 0, 1], comparison),
      ...this.#list([1, 1, 2], action),
      ...this.#list([0, 0, 1], action),
    ];
  }

  #action(depth: number): Bytes {
    const lease = (): Bytes => this.#number([0, ...LEASES]);
    const revision = (): Bytes =>
      this.#number([0, 1, Math.max(0, this.#revision() - this.#random.below(40)), 2 ** 52]);
    const amount = Buffer.alloc(8);
    amount.writeDoubleLE(this.#field(this.#random.pick(NUMBERS), FLOATS));
    const write = (): Bytes => [
      1,
      this.#random.pick([0, 0, 1, this.#byte(8)]),
      ...this.#bytes(KEYS),
      ...this.#bytes(VALUES),
      ...lease(),
    ];
    const actions: readonly (() => Bytes)[] = [
      () => [0, this.#byte(6), ...this.#range(), ...this.#number(NUMBERS), ...revision()],
      write,
      write,
      write,
      () => [2, this.#byte(2), ...this.#bytes(KEYS), ...this.#bytes(VALUES)],
      () => [3, ...this.#bytes(KEYS), ...amount],
      () => [4, this.#byte(2), ...this.#range()],
      () => (depth > 9 ? [10] : [this.#random.pick([5, 12]), ...this.#transaction(depth + 1)]),
      () => [6, ...lease(), ...this.#number(NUMBERS)],
      () => [13, ...lease(), ...this.#number(NUMBERS), ...this.#bytes(ALIASES)],
      () => [this.#random.pick([7, 8, 8]), ...lease()],
      () => [9, this.#byte(2), ...lease()],
      () => [this.#field(10, [14, 255])],
      () => [11, ...revision()],
    ];
    return this.#random.pick(actions)();
  }
}
