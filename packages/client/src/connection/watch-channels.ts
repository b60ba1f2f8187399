import { isSeaworthyError } from '../errors.ts';
import type { Request } from '../wire/index.ts';
import type { Call } from './call.ts';
import type { Channel } from './channel.ts';
import { emptyRead } from './survey.ts';
import type { WatchCall } from './watch-call.ts';

/**
 * A server allows about a thousand open requests per connection. Watches must leave part of that limit for other
 * requests.
 */
const WATCHES_PER_CHANNEL = 512;

interface PooledChannel {
  readonly channel: Channel;
  open: number;
  hasHeartbeat: boolean;
}

export interface WatchChannelsOptions {
  readonly create: () => Channel;
  /**
   * Sends a request that the server answers soon; resolves on its reply or failure. A quiet watch
   * looks the same as a dead server, and only an overdue reply reveals the difference.
   */
  readonly heartbeat: (channel: Channel) => Promise<unknown>;
}

/** A pool of connections for watches, so that other calls do not queue behind them. */
export class WatchChannels {
  readonly #options: WatchChannelsOptions;
  readonly #pool: PooledChannel[] = [];
  #isClosed = false;

  constructor(options: WatchChannelsOptions) {
    this.#options = options;
  }

  /** Starts the watch that `create` returns for the chosen channel. The watch lasts until its call is settled. */
  begin(create: (channel: Channel) => WatchCall): WatchCall {
    const taken = this.#withRoom();
    const { channel } = taken;
    const call = create(channel);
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

  /** Sends the short watch `body` to the server that will serve the next watch. */
  async probe(
    toLeader: Channel,
    body: Uint8Array,
    create: (request: Request, channel: Channel) => Call,
  ): Promise<void> {
    const ask = (channel: Channel, request: Request = { op: 'watch', body }): Promise<unknown> => {
      const call = create(request, channel);
      channel.submit(call);
      return call.promise;
    };
    try {
      // A closed pool must not create a channel. The call fails on any channel then.
      await ask(this.#isClosed ? toLeader : this.#withRoom().channel);
    } catch (error) {
      if (!isSeaworthyError(error) || !['permission_denied', 'unauthenticated'].includes(error.code))
        throw error;
      // A follower may not have applied a new permission yet, so the leader has the last word. A follower that
      // stands in for the leader knows as much after a linearizable read.
      if (toLeader.isForwarding) await ask(toLeader, emptyRead(false));
      await ask(toLeader);
    }
  }

  get channels(): readonly Channel[] {
    return this.#pool.map(({ channel }) => channel);
  }

  close(): void {
    this.#isClosed = true;
    for (const { channel } of this.#pool) channel.close();
  }

  #withRoom(): PooledChannel {
    const known = this.#pool.find(({ open }) => open < WATCHES_PER_CHANNEL);
    if (known !== undefined) return known;
    const pooled = { channel: this.#options.create(), open: 0, hasHeartbeat: false };
    this.#pool.push(pooled);
    return pooled;
  }

  async #sendHeartbeats(pooled: PooledChannel): Promise<void> {
    pooled.hasHeartbeat = true;
    while (pooled.open > 0 && !this.#isClosed) await this.#options.heartbeat(pooled.channel);
    pooled.hasHeartbeat = false;
  }
}
