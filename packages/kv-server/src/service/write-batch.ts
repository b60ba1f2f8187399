import { encodeTrace, stampTime, type TraceContext } from '@seaworthy/client/wire';
import { owned } from '@seaworthy/core/internal';

import { encodeSender, isSender, type Sender } from '../machine/access/sender.ts';
import { encodeBatch, LENGTH_BYTES } from '../machine/entries/batch.ts';
import { encodeTraces } from '../machine/entries/traces.ts';
import type { ReplyCallback } from '../util/reply-callback.ts';
import { sizeOf, type WriteCost } from './write-cost.ts';

const MAX_COMMANDS = 1_024;
const MAX_BYTES = 128 * 1024;
const COMMAND_COST_BYTES = 1_024;
/** Scanning this many keys takes as long as one write. */
const KEYS_PER_WRITE = 8;
/** A single write counts as large if it has more bytes than this. */
export const LARGE_BYTES: number = 64 * 1024;

/** Writes that share one log entry, to amortise the cost of an entry. */
export class WriteBatch {
  /** The commands, with a sender record wherever the sender changes. */
  readonly #commands: Uint8Array[] = [];
  #sender: Sender | null = null;
  readonly responders: ReplyCallback[] = [];
  /** Whether any write is large. */
  isLarge = false;
  /** Whether all writes come from light clients. */
  isLightClient = true;
  /** The number of keys that the writes' ranges scan. */
  scanCost = 0;
  copiedBytes = 0;
  #bytes = 0;
  readonly #traces: Uint8Array[] = [];

  /** Records the trace context of one of the writes. */
  trace(context: TraceContext): void {
    this.#traces.push(encodeTrace(context));
  }

  add(
    command: Uint8Array,
    respond: ReplyCallback,
    isLightClient: boolean,
    cost: WriteCost,
    sender: Sender | null = null,
  ): void {
    if (sender !== this.#sender) {
      const record = encodeSender(sender);
      this.#sender = sender;
      this.#commands.push(record);
      this.#bytes += record.length;
    }
    this.#commands.push(command);
    this.responders.push(respond);
    const size = sizeOf(command, cost);
    this.#bytes += size;
    if (size > LARGE_BYTES) this.isLarge = true;
    this.copiedBytes += cost.copiedBytes;
    this.scanCost += cost.scanCost;
    if (!isLightClient) this.isLightClient = false;
  }

  /** The work that the batch causes, measured in plain writes. */
  get weight(): number {
    return this.responders.length + Math.floor(this.scanCost / KEYS_PER_WRITE);
  }

  /**
   * The work that the batch causes, measured in bytes. It includes a cost for each write, because many small writes
   * take longer than one write of the same total size.
   */
  get cost(): number {
    return this.#bytes + this.weight * COMMAND_COST_BYTES;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get isFull(): boolean {
    return this.weight >= MAX_COMMANDS || this.#bytes >= MAX_BYTES;
  }

  /** Encodes the batch as one log entry. */
  encode(): Uint8Array {
    const [only] = this.#commands;
    if (this.#traces.length > 0) return encodeBatch([encodeTraces(this.#traces), ...this.#commands]);
    // Copy a single command out of its frame. The log keeps its entries in memory, and would otherwise retain the whole
    // frame.
    return this.#commands.length === 1 && only !== undefined ? owned(only) : encodeBatch(this.#commands);
  }

  /**
   * Stamps the log time on every command in an entry from {@link encode}. The commands are at the entry's
   * end.
   */
  stamp(entry: Uint8Array, time: number): void {
    let end = entry.length;
    for (let index = this.#commands.length - 1; index >= 0; index--) {
      const start = end - (this.#commands[index] as Uint8Array).length;
      if (!isSender(entry, start)) stampTime(entry, time, start);
      end = start - LENGTH_BYTES;
    }
  }
}
