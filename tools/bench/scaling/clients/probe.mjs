import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

/** Talks to the probe in the server that was started with `nodeFlags`. */
export class ProbeClient {
  #name = randomUUID();
  nodeFlags = ['--import', new URL(`../probe.mjs?${this.#name}`, import.meta.url).href];

  /**
   * The longest time for which the event loop was blocked during `work`, or during the background work that follows it.
   */
  async longestHoldMs(work) {
    const socket = await this.#ask({});
    await work();
    return Number(await text(socket.end()));
  }

  async untilIdle() {
    await this.longestHoldMs(() => undefined);
  }

  /** Moves the server's monotonic clock ahead, as if it had been paused. */
  async skipTime(skipMs) {
    await this.#ask({ skipMs });
  }

  async #ask(request) {
    const socket = connect(`\0${this.#name}`);
    socket.write(JSON.stringify(request));
    await once(socket, 'data');
    return socket;
  }
}
