const PREFIX_BYTES = 5;
const BYTES = 2;
const EVENTS_FIELD = 11;

/**
 * Counts the events in one stream of `etcdserverpb.Watch`, and ignores everything else. It skips keys and values, keeps
 * no bytes and allocates no objects, so that the benchmark measures the server and not the client.
 */
export class EventCounter {
  events = 0;
  messages = 0;
  #prefixBytes = 0;
  #length = 0;
  /** The number of bytes that remain of the current message. */
  #left = 0;
  /** The number of upcoming bytes that can be skipped. */
  #skip = 0;
  #wanted = 'tag';
  #value = 0;
  #factor = 1;

  /** Processes the next bytes of the stream, which may be split at any position. */
  add(bytes, start, end) {
    for (let at = start; at < end;) {
      if (this.#skip > 0) {
        const step = Math.min(this.#skip, end - at);
        at += step;
        this.#skip -= step;
        this.#left -= step;
      } else if (this.#left === 0) this.#addToPrefix(bytes[at++]);
      else {
        this.#left--;
        this.#addToNumber(bytes[at++]);
      }
    }
  }

  #addToPrefix(byte) {
    if (this.#prefixBytes > 0) this.#length = this.#length * 256 + byte;
    if (++this.#prefixBytes < PREFIX_BYTES) return;
    this.messages++;
    this.#left = this.#length;
    this.#length = 0;
    this.#prefixBytes = 0;
  }

  #addToNumber(byte) {
    this.#value += (byte & 127) * this.#factor;
    this.#factor *= 128;
    if (byte > 127) return;
    const value = this.#value;
    this.#value = 0;
    this.#factor = 1;
    if (this.#wanted === 'tag') {
      if (Math.floor(value / 8) === EVENTS_FIELD) this.events++;
      this.#wanted = value % 8 === BYTES ? 'length' : 'number';
      return;
    }
    if (this.#wanted === 'length') this.#skip = value;
    this.#wanted = 'tag';
  }
}
