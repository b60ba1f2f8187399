import { connect } from 'node:net';

import { sum, until } from '@seaworthy/test-support';
import { watchRequest } from '@seaworthy/test-support/clients';

import {
  FLAG,
  FRAME,
  frame,
  frameHeader,
  headerBlock,
  openingFrames,
  uint32,
} from '../etcd/grpc-connection.mjs';
import { EventCounter } from './event-counter.mjs';

const WATCH = '/etcdserverpb.Watch/Watch';
const HEADER_BYTES = 9;
const READ_BYTES = 1 << 18;
/** A window update is sent to the server after this many bytes have been received. */
const CREDIT_BYTES = 1 << 24;

/** Opens watches of etcd's API on one connection, and only counts the events that arrive. */
export class EtcdWatchers {
  #socket;
  #onEvents;
  #streams = new Map();
  #header = Buffer.alloc(HEADER_BYTES);
  #headerBytes = 0;
  #payloadBytes = 0;
  /** The payload of a frame other than a data frame. Such frames are short. */
  #payload = [];
  #uncredited = 0;

  /**
   * `perStream` watches share a stream, as the watches of one client do. `onEvents` is called with the number of events
   * that have arrived.
   */
  static async open({ host, port }, { prefix, count, perStream, onEvents }) {
    const watchers = new EtcdWatchers();
    watchers.#onEvents = onEvents;
    await new Promise((resolve, reject) => {
      const onread = {
        buffer: Buffer.alloc(READ_BYTES),
        callback: (length, bytes) => watchers.#onBytes(bytes, length),
      };
      watchers.#socket = connect({ host, port, noDelay: true, onread }, resolve).once('error', reject);
    });
    watchers.#socket.write(openingFrames());
    const path = headerBlock(WATCH, `${host}:${port}`);
    const message = watchRequest(prefix);
    const framed = Buffer.concat([Buffer.of(0), uint32(message.length), message]);
    for (let stream = 0; stream * perStream < count; stream++) {
      const id = 2 * stream + 1;
      const watches = Math.min(perStream, count - stream * perStream);
      watchers.#streams.set(id, { counter: new EventCounter(), uncredited: 0 });
      watchers.#socket.write(frame(FRAME.headers, FLAG.endHeaders, id, path));
      for (let watch = 0; watch < watches; watch++) watchers.#socket.write(frame(FRAME.data, 0, id, framed));
    }
    // The server confirms each watch with one message.
    const begun = () => sum([...watchers.#streams.values()].map(({ counter }) => counter.messages));
    await until(`${count} watches to begin`, begun, { accept: (found) => found >= count });
    return watchers;
  }

  close() {
    this.#socket.destroy();
  }

  #onBytes(bytes, length) {
    let events = 0;
    for (let at = 0; at < length;) {
      if (this.#headerBytes < HEADER_BYTES) {
        this.#header[this.#headerBytes++] = bytes[at++];
        if (this.#headerBytes < HEADER_BYTES) continue;
        this.#payloadBytes = this.#header.readUIntBE(0, 3);
      }
      const end = Math.min(length, at + this.#payloadBytes);
      events += this.#onPayload(bytes, at, end);
      this.#payloadBytes -= end - at;
      at = end;
      if (this.#payloadBytes === 0) this.#onFrameEnd();
    }
    if (events > 0) this.#onEvents(events);
    return true;
  }

  #onPayload(bytes, start, end) {
    if (this.#header[3] !== FRAME.data) {
      this.#payload.push(Buffer.from(bytes.subarray(start, end)));
      return 0;
    }
    const id = this.#header.readUInt32BE(5);
    const stream = this.#streams.get(id);
    const before = stream.counter.events;
    stream.counter.add(bytes, start, end);
    stream.uncredited = this.#credit(id, stream.uncredited + end - start);
    this.#uncredited = this.#credit(0, this.#uncredited + end - start);
    return stream.counter.events - before;
  }

  #credit(stream, bytes) {
    if (bytes < CREDIT_BYTES) return bytes;
    this.#socket.write(frame(FRAME.windowUpdate, 0, stream, uint32(bytes)));
    return 0;
  }

  #onFrameEnd() {
    const [type, flags] = [this.#header[3], this.#header[4]];
    const payload = Buffer.concat(this.#payload);
    this.#payload = [];
    this.#headerBytes = 0;
    const isAnswer = (flags & FLAG.acknowledgement) !== 0;
    if (type === FRAME.settings && !isAnswer)
      this.#socket.write(frameHeader(0, FRAME.settings, FLAG.acknowledgement, 0));
    if (type === FRAME.ping && !isAnswer)
      this.#socket.write(frame(FRAME.ping, FLAG.acknowledgement, 0, payload));
    if (type === FRAME.reset || type === FRAME.goAway) throw new Error('the server ended a watch');
  }
}
