/** A 64-bit integer. It is a bigint only if a number could not represent it exactly. */
export type Int = number | bigint;

const FIRST_BYTES = 16_384;
/** A buffer that grew beyond this size is not reused. */
const KEPT_BYTES = 2 * 1_048_576;
const MAX_LARGE = 64;

/**
 * Writes protobuf back to front, because a message's length precedes the message but is known only once the message is
 * written. One writer can be shared, because each message is written synchronously.
 */
export class ProtoWriter {
  #bytes: Buffer = Buffer.allocUnsafe(FIRST_BYTES);
  #at: number = FIRST_BYTES;
  /**
   * A cache of encoded 64-bit values. Every response contains the same few values, such as the cluster id and the
   * member id.
   */
  readonly #large = new Map<Int, Uint8Array>();

  /** The number of bytes written so far. */
  get length(): number {
    return this.#bytes.length - this.#at;
  }

  /** A long message should give its exact `length`, because growing and copying would take four times its memory. */
  begin(length = 0): void {
    if (length > KEPT_BYTES) this.#bytes = Buffer.allocUnsafe(length);
    else if (this.#bytes.length > KEPT_BYTES) this.#bytes = Buffer.allocUnsafe(FIRST_BYTES);
    this.#at = this.#bytes.length;
  }

  finish(): Buffer {
    if (this.#at === 0 && this.#bytes.length > KEPT_BYTES) {
      const whole = this.#bytes;
      this.begin();
      return whole;
    }
    const written = Buffer.allocUnsafe(this.length);
    this.#bytes.copy(written, 0, this.#at);
    return written;
  }

  uint32(value: number): void {
    this.#reserve(4);
    this.#at -= 4;
    this.#bytes.writeUInt32BE(value, this.#at);
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[--this.#at] = value;
  }

  varint(value: Int): void {
    if (typeof value === 'bigint' || value < 0) return this.bytes(this.#encodeLarge(value));
    if (value < 128) return this.byte(value);
    const length = varintLength(value);
    this.#reserve(length);
    this.#at -= length;
    let at = this.#at;
    let rest = value;
    for (; rest >= 128; rest = Math.floor(rest / 128)) this.#bytes[at++] = (rest % 128) + 128;
    this.#bytes[at] = rest;
  }

  bytes(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#at -= value.length;
    this.#bytes.set(value, this.#at);
  }

  text(value: string): void {
    const length = Buffer.byteLength(value);
    this.#reserve(length);
    this.#at -= length;
    this.#bytes.write(value, this.#at);
  }

  #encodeLarge(value: Int): Uint8Array {
    const known = this.#large.get(value);
    if (known !== undefined) return known;
    const groups: number[] = [];
    for (let rest = BigInt.asUintN(64, BigInt(value)); rest > 0n; rest >>= 7n)
      groups.push(Number(rest & 0x7fn) + (rest >= 128n ? 128 : 0));
    const encoded = Uint8Array.from(groups.length === 0 ? [0] : groups);
    if (this.#large.size >= MAX_LARGE) this.#large.clear();
    this.#large.set(value, encoded);
    return encoded;
  }

  #reserve(more: number): void {
    if (more <= this.#at) return;
    const { length } = this;
    const larger = Buffer.allocUnsafe(Math.max(2 * this.#bytes.length, length + more));
    larger.set(this.#bytes.subarray(this.#at), larger.length - length);
    this.#bytes = larger;
    this.#at = larger.length - length;
  }
}

export function varintLength(value: Int): number {
  if (typeof value === 'bigint' || value < 0)
    return Math.ceil(BigInt.asUintN(64, BigInt(value)).toString(2).length / 7);
  let length = 1;
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) length++;
  return length;
}
