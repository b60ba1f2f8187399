import type { Channel } from './channel.ts';
import type { WatchCall } from './watch-call.ts';

/** A server lets a connection have about a thousand open requests; those that wait for changes are to leave room. */
const WATCHES_PER_CHANNEL = 512;

interface PooledChannel {
  readonly channel: Channel;
  open: number;
  hasHeartbeat: boolean;
}

export interface WatchChannelsOptions {
  readonly create: () => Channel;
  /**
   * Asks a server for something that it answers soon, and resolves when it did, or when nobody did. A server that tells of no changes may
   * be gone, and only an answer that is due tells.
   */
  readonly heartbeat: (channel: Channel) => Promise<unknown>;
}

/** Connections for watches, so that nobody else waits behind them. */
export class WatchChannels {
  readonly #options: WatchChannelsOptions;
  readonly #pool: PooledChannel[] = [];
  #isClosed = false;

  constructor(options: WatchChannelsOptions) {
    this.#options = options;
  }

  /** Begins a watch, which `create` makes for a channel. It lasts until it is settled. */
  begin(create: (channel: Channel) => WatchCall): WatchCall {
    let pooled = this.#pool.find(({ open }) => open < WATCHES_PER_CHANNEL);
    if (pooled === undefined) {
      pooled = { channel: this.#options.create(), open: 0, hasHeartbeat: false };
      this.#pool.push(pooled);
    }
    const { channel } = pooled;
    const call = create(channel);
    const taken = pooled;
    const end = (): void => {
      taken.open--;
      if (!this.#isClosed) channel.endWatch(call);
    };
    call.promise.then(end, end);
    taken.open++;
    if (!taken.hasHeartbeat) void this.#sendHeartbeats(taken);
    channel.submit(call);
    return call;
  }

  get channels(): readonly Channel[] {
    return this.#pool.map(({ channel }) => channel);
  }

  close(): void {
    this.#isClosed = true;
    for (const { channel } of this.#pool) channel.close();
  }

  async #sendHeartbeats(pooled: PooledChannel): Promise<void> {
    pooled.hasHeartbeat = true;
    while (pooled.open > 0 && !this.#isClosed) await this.#options.heartbeat(pooled.channel);
    pooled.hasHeartbeat = false;
  }
}
