import { GrpcError } from './status.ts';
import type { Int } from './proto-writer.ts';

/** Reads protobuf's wire format. Throws {@link GrpcError} on truncated or malformed input. */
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

  /** An unsigned 64-bit integer; a `number` if it is a safe integer. */
  varint(): Int {
    let value = 0;
    let factor = 1;
    // Seven groups have 49 bits, which a double holds exactly.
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

  /** A signed 64-bit integer. */
  signed(): Int {
    const value = this.varint();
    return typeof value === 'number' ? value : exact(BigInt.asIntN(64, value));
  }

  /** A length-delimited field, as a view of the input. */
  bytes(): Buffer {
    return this.#bytes.subarray(this.#skipDelimited(), this.#at);
  }

  /** Returns a reader for a length-delimited field, which is cheaper than creating a view of the field. */
  nested(): ProtoReader {
    return new ProtoReader(this.#bytes, this.#skipDelimited(), this.#at);
  }

  /** Moves past a length-delimited field, and returns where its content starts. */
  #skipDelimited(): number {
    const length = Number(this.varint());
    const start = this.#at;
    this.#at += length;
    if (this.#at > this.#end) throw malformed('a field that goes on beyond its end');
    return start;
  }

  /** Skips an unknown field. */
  skip(wireType: number): void {
    if (wireType === 0) this.varint();
    else if (wireType === 1) this.#at += 8;
    else if (wireType === 2) this.#skipDelimited();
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
