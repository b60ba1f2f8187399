import { COMMAND_HEADER_BYTES, type Request } from '../wire/index.ts';
import type { Call } from './call.ts';
import type { Channel } from './channel.ts';

/** On a link of 1 Mbit/s, this many bytes take about as long as a round trip between continents. */
const MAX_FORWARDED_BYTES = 32_768;

/**
 * Sends long writes, and the excess of a burst, straight to the leader instead of through a nearby follower. Their bytes
 * would travel from the follower to the leader and back, which can cost more than the round trip that the follower
 * saves. The client could not see that transfer either, and would take it for a follower that hangs.
 */
export class WriteRouter {
  /** The writes through the follower, oldest first. Some of them may have ended. */
  readonly #forwarded: { readonly call: Call; readonly bytes: number }[] = [];
  #bytes = 0;

  /** Creates the call of a write, on the channel that is to carry it. */
  route<Made extends Call>(
    write: Request,
    usual: Channel,
    direct: Channel,
    create: (channel: Channel) => Made,
  ): Made {
    while (this.#forwarded[0]?.call.settled === true) this.#bytes -= this.#forwarded.shift()?.bytes ?? 0;
    if (!usual.usesNearbyFollower) return create(usual);
    const bytes = lengthOf(write);
    if (this.#bytes + bytes > MAX_FORWARDED_BYTES) return create(direct);
    const call = create(usual);
    this.#forwarded.push({ call, bytes });
    this.#bytes += bytes;
    return call;
  }
}

function lengthOf(write: Request): number {
  const lengths = Object.values(write).map((field) => (field instanceof Uint8Array ? field.length : 0));
  return lengths.reduce((sum, length) => sum + length, COMMAND_HEADER_BYTES);
}
