import { GrpcError } from './status.ts';
import type { Int } from './proto-writer.ts';

/** Reads what protobuf messages are made of. Throws {@link GrpcError} where something is missing. */
export class ProtoReader {
  readonly #bytes: Buffer;
  #at: number;
  readonly #end: number;

  constructor(bytes: Buffer, start = 0, end: number = bytes.length) {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#end;
  }

  /** A number of 64 bits without a sign; a safe one as a number. */
  varint(): Int {
    let value = 0;
    let factor = 1;
    // Seven groups have 49 bits, which are exact.
    for (let group = 0; group < 7; group++) {
      const byte = this.#byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
      factor *= 128;
    }
    let large = BigInt(value);
    for (let shift = 49n; shift < 70n; shift += 7n) {
      const byte = this.#byte();
      large |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return exact(BigInt.asUintN(64, large));
    }
    throw malformed('a number of more than 64 bits');
  }

  /** A number of 64 bits with a sign. */
  signed(): Int {
    const value = this.varint();
    return typeof value === 'number' ? value : exact(BigInt.asIntN(64, value));
  }

  /** A view. */
  bytes(): Buffer {
    const length = Number(this.varint());
    const start = this.#at;
    this.#at += length;
    if (this.#at > this.#end) throw malformed('a field that goes on beyond its end');
    return this.#bytes.subarray(start, this.#at);
  }

  /** Passes over a field that nobody knows. */
  skip(wireType: number): void {
    if (wireType === 0) this.varint();
    else if (wireType === 1) this.#at += 8;
    else if (wireType === 2) this.bytes();
    else if (wireType === 5) this.#at += 4;
    else throw malformed(`a field of the unknown type ${wireType}`);
    if (this.#at > this.#end) throw malformed('a field that goes on beyond its end');
  }

  #byte(): number {
    if (this.#at >= this.#end) throw malformed('a field that goes on beyond its end');
    return this.#bytes[this.#at++] as number;
  }
}

function exact(value: bigint): Int {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

export function malformed(what: string): GrpcError {
  return new GrpcError('internal', `grpc: error unmarshalling request: it has ${what}`);
}
