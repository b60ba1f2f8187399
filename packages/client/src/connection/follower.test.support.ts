import { encodeWelcome, FRAME_FORWARD } from '../wire/index.ts';
import { FakeServer, type Peer, type Received } from '../testing/fake-server.test.support.ts';
import { refusal, type ModelStore } from '../testing/model-store.test.support.ts';

/** A follower that names the leader, and forwards requests when the client enables that. */
export class Follower extends FakeServer {
  leaderUrl: string | null;
  /** How often a client enabled forwarding. */
  asked = 0;
  readonly #askedBy = new Map<Peer, string | null>();

  constructor(node: string, store: ModelStore, leader: string, leaderUrl: string | null) {
    super(node, store, leader);
    this.leaderUrl = leaderUrl;
    this.greet = () => {
      const { cluster, limits } = this;
      return encodeWelcome({ node, cluster, leader: this.leader, leaderUrl: this.leaderUrl, limits });
    };
    this.onRequest = (received) => {
      received.reply(this.#passes(received) ? this.store.apply(received.bytes) : this.#sendAway());
    };
  }

  override accept(peer: Peer): ReturnType<FakeServer['accept']> {
    const { message, closed } = super.accept(peer);
    return {
      closed,
      message: (frame) => {
        if (frame[0] !== FRAME_FORWARD) {
          message(frame);
          return;
        }
        this.asked++;
        this.#askedBy.set(peer, this.leader);
      },
    };
  }

  #passes({ peer }: Received): boolean {
    return this.leader === this.node || (this.leader !== null && this.#askedBy.get(peer) === this.leader);
  }

  #sendAway(): ReturnType<typeof refusal> {
    return refusal('not_leader', this.leader, this.leaderUrl);
  }
}
