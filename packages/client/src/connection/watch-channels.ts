import type { Channel } from './channel.ts';
import type { WatchCall } from './watch-call.ts';

/** A server lets a connection have about a thousand open requests; those that wait for changes are to leave room. */
const WATCHES_EACH = 512;

interface Place {
  readonly channel: Channel;
  open: number;
  isAsked: boolean;
}

export interface WatchChannelsOptions {
  readonly create: () => Channel;
  /**
   * Asks a server for something that it answers soon, and resolves when it did, or when nobody did. A server that tells of no changes may
   * be gone, and only an answer that is due tells.
   */
  readonly ask: (channel: Channel) => Promise<unknown>;
}

/** Connections for watches, so that nobody else waits behind them. */
export class WatchChannels {
  readonly #options: WatchChannelsOptions;
  readonly #places: Place[] = [];
  #isClosed = false;

  constructor(options: WatchChannelsOptions) {
    this.#options = options;
  }

  /** Begins a watch, which `create` makes for a channel. It lasts until it is settled. */
  begin(create: (channel: Channel) => WatchCall): WatchCall {
    let place = this.#places.find(({ open }) => open < WATCHES_EACH);
    if (place === undefined) {
      place = { channel: this.#options.create(), open: 0, isAsked: false };
      this.#places.push(place);
    }
    const { channel } = place;
    const call = create(channel);
    const taken = place;
    const end = (): void => {
      taken.open--;
      if (!this.#isClosed) channel.endWatch(call);
    };
    call.promise.then(end, end);
    taken.open++;
    if (!taken.isAsked) void this.#keepAsking(taken);
    channel.submit(call);
    return call;
  }

  get channels(): readonly Channel[] {
    return this.#places.map(({ channel }) => channel);
  }

  close(): void {
    this.#isClosed = true;
    for (const { channel } of this.#places) channel.close();
  }

  async #keepAsking(place: Place): Promise<void> {
    place.isAsked = true;
    while (place.open > 0 && !this.#isClosed) await this.#options.ask(place.channel);
    place.isAsked = false;
  }
}
