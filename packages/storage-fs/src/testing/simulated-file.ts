import type { Random } from '@seaworthy/core';

import { GrowingBytes } from './growing-bytes.ts';

/**
 * Which unsynced effects survive a power failure. Either each survives with the probability `chance`, from 0 to 1, or
 * `survives` is called once for each, in a fixed order.
 */
export type Survival =
  { readonly random: Random; readonly chance: number } | { readonly survives: () => boolean };

/** The number of bytes that a disk writes atomically. */
export const SECTOR_BYTES = 512;

export function happens(survival: Survival): boolean {
  if ('survives' in survival) return survival.survives();
  return survival.random.uint32() < survival.chance * 0x1_0000_0000;
}

/** A range of a file, in bytes. `to` is exclusive. */
interface Range {
  readonly from: number;
  readonly to: number;
}

/** A write as the disk receives it. Its `bytes` end at the offset `to`. */
export interface FileWrite extends Range {
  readonly type: 'write';
  readonly bytes: Uint8Array;
  /** What the disk does instead of the correct write. It still reports success. */
  readonly goesWrong: ((write: FileWrite) => void) | null;
}

interface Truncation extends Range {
  readonly type: 'truncate';
  readonly length: number;
}

type Change = FileWrite | Truncation;

/**
 * A file: the contents that a reader sees, the contents on the disk, and the changes between the two. The two copies
 * differ only where a change is pending or was lost, so the cost of an operation depends only on the bytes that it
 * changes.
 */
export class SimulatedFile {
  #content = new GrowingBytes();
  #durable = new GrowingBytes();
  #pending: Change[] = [];
  /** The ranges in which a reader sees data that no sync will ever bring to the disk. */
  #astray: Range[] = [];

  get size(): number {
    return this.#content.byteLength;
  }

  get durableSize(): number {
    return this.#durable.byteLength;
  }

  /** A view of the contents that a reader sees. It is valid until the next change. */
  view(from?: number, to?: number): Buffer {
    return this.#content.view(from, to);
  }

  /** Keeps `bytes` without copying them, so the caller must not change them afterwards. */
  write(at: number, bytes: Uint8Array, goesWrong: FileWrite['goesWrong'] = null): void {
    // If the write begins after the end of the file, the gap is filled with zeros.
    const from = Math.min(at, this.#content.byteLength);
    this.#content.write(at, bytes);
    this.#pending.push({ type: 'write', from, to: at + bytes.byteLength, bytes, goesWrong });
  }

  truncate(length: number): void {
    const before = this.#content.byteLength;
    this.#content.resize(length);
    const [from, to] = [Math.min(before, length), Math.max(before, length)];
    this.#pending.push({ type: 'truncate', from, to, length });
  }

  sync(): void {
    for (const change of this.#pending) this.#reach(change);
    this.#pending = [];
  }

  /**
   * Acts like a kernel that drops dirty pages when it cannot write them: readers still see them, but the disk never
   * gets them.
   */
  failSync(): void {
    for (const change of this.#pending) this.#goAstray(change);
    this.#pending = [];
  }

  /** Resets the file to what the disk holds: the synced data, and any unsynced sectors that survive. */
  crash(survival: Survival | null): void {
    const pending = this.#pending;
    this.#pending = [];
    if (survival !== null) for (const change of pending) this.#survive(change, survival);
    for (const { from, to } of pending) this.#content.takeFrom(this.#durable, from, to);
    for (const { from, to } of this.#astray) this.#content.takeFrom(this.#durable, from, to);
    this.#astray = [];
  }

  /** Flips one bit, both in the contents that readers see and on the disk. */
  flip(byte: number, bit: number): void {
    this.#content.flip(byte, bit);
    this.#durable.flip(byte, bit);
  }

  /**
   * Applies a misdirected write, as far as it fits into the file. Readers see it at once only if no change is pending.
   */
  strike(at: number, bytes: Uint8Array): void {
    const fitting = bytes.subarray(0, Math.max(0, this.#durable.byteLength - at));
    if (fitting.byteLength === 0) return;
    const to = at + fitting.byteLength;
    this.#durable.write(at, fitting);
    if (this.#pending.length === 0 && to <= this.#content.byteLength) this.#content.write(at, fitting);
    else this.#goAstray({ from: at, to });
  }

  copy(): SimulatedFile {
    const copy = new SimulatedFile();
    copy.#content = this.#content.copy();
    copy.#durable = this.#durable.copy();
    copy.#pending = this.#pending.map((change) =>
      change.type === 'write' ? { ...change, goesWrong: null } : change,
    );
    copy.#astray = [...this.#astray];
    return copy;
  }

  /** Stores only the first `length` bytes of a write on the disk. */
  reachPartly({ to, bytes }: FileWrite, length: number): void {
    this.#durable.write(to - bytes.byteLength, bytes.subarray(0, length));
  }

  #reach(change: Change): void {
    if (change.type === 'truncate') this.#durable.resize(change.length);
    else if (change.goesWrong === null)
      this.#durable.write(change.to - change.bytes.byteLength, change.bytes);
    else {
      this.#goAstray(change);
      change.goesWrong(change);
    }
  }

  #goAstray({ from, to }: Range): void {
    this.#astray.push({ from, to });
  }

  /** Any of the sectors that a write touched may have reached the disk. */
  #survive(change: Change, survival: Survival): void {
    if (change.type === 'truncate' || change.goesWrong !== null) {
      if (happens(survival)) this.#reach(change);
      return;
    }
    const begin = change.to - change.bytes.byteLength;
    for (let at = begin; at < change.to;) {
      const next = Math.min(change.to, (Math.floor(at / SECTOR_BYTES) + 1) * SECTOR_BYTES);
      if (happens(survival)) this.#durable.write(at, change.bytes.subarray(at - begin, next - begin));
      at = next;
    }
  }
}
