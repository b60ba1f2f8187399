import { encodeTrace, stampTime, type TraceContext } from '@seaworthy/client/wire';

import { encodeSender, isSender, type Sender } from '../machine/access/sender.ts';
import { encodeBatch, LENGTH_BYTES } from '../machine/entries/batch.ts';
import { encodeTraces } from '../machine/entries/traces.ts';
import type { ReplyCallback } from '../util/reply-callback.ts';

const MAX_COMMANDS = 1_024;
const MAX_BYTES = 128 * 1024;
const COMMAND_COST_BYTES = 1_024;
/** To go through so many keys takes as long as a write. */
const KEYS_PER_WRITE = 8;
/** A single write of more than this is large. */
export const LARGE_BYTES: number = 64 * 1024;

/** Writes that are to share one entry of the log, and with it what an entry costs. */
export class WriteBatch {
  /** With a record before them wherever the sender changes. */
  readonly #commands: Uint8Array[] = [];
  #sender: Sender | null = null;
  readonly responders: ReplyCallback[] = [];
  /** Whether one of them is large. */
  isLarge = false;
  /** Whether all of them are of clients that have little under way. */
  isLightClient = true;
  /** The keys that their ranges go through. */
  scanCost = 0;
  #bytes = 0;
  readonly #traces: Uint8Array[] = [];

  /** One of its writes belongs to a trace. */
  trace(context: TraceContext): void {
    this.#traces.push(encodeTrace(context));
  }

  add(
    command: Uint8Array,
    respond: ReplyCallback,
    isLightClient: boolean,
    scanCost: number,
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
    this.#bytes += command.length;
    if (command.length > LARGE_BYTES) this.isLarge = true;
    this.scanCost += scanCost;
    if (!isLightClient) this.isLightClient = false;
  }

  /** Plain writes that would take as long. */
  get weight(): number {
    return this.responders.length + Math.floor(this.scanCost / KEYS_PER_WRITE);
  }

  /** Bytes that would take as long: many small writes take longer than one that is as large. */
  get cost(): number {
    return this.#bytes + this.weight * COMMAND_COST_BYTES;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get isFull(): boolean {
    return this.weight >= MAX_COMMANDS || this.#bytes >= MAX_BYTES;
  }

  /** The entry that holds them. */
  encode(): Uint8Array {
    const [only] = this.#commands;
    if (this.#traces.length > 0) return encodeBatch([encodeTraces(this.#traces), ...this.#commands]);
    return this.#commands.length === 1 && only !== undefined ? only : encodeBatch(this.#commands);
  }

  /** Gives all commands in what {@link encode} made a log time. They stand at its end. */
  stamp(entry: Uint8Array, time: number): void {
    let end = entry.length;
    for (let index = this.#commands.length - 1; index >= 0; index--) {
      const start = end - (this.#commands[index] as Uint8Array).length;
      if (!isSender(entry, start)) stampTime(entry, time, start);
      end = start - LENGTH_BYTES;
    }
  }
}
