import type { Client } from '../client.ts';
import { FakeServer, type Peer, type Received } from '../testing/fake-server.test.support.ts';
import { refusal } from '../testing/model-store.test.support.ts';
import { World } from '../testing/world.test.support.ts';
import {
  decodeTransaction,
  decodeWatch,
  encodeOutcomes,
  encodeWelcome,
  FRAME_FORWARD,
  type Reply,
} from '../wire/index.ts';

export const ROUND_TRIP_MS = 100;

/** The reply to a transaction that grants, renews or revokes lease 1, whose TTL is two seconds. */
function leaseReply(body: Uint8Array): Reply {
  const lease = { did: 'lease', lease: 1, ttlMs: 2000, leftMs: 2000, keys: [] } as const;
  const result = encodeOutcomes(decodeTransaction(body).then.map(() => lease));
  return { ok: true, answer: { succeeded: true, revision: 0, current: null, session: 0, result } };
}

/** A member that answers once it has heard from a majority, which takes the same time on a leader and on a follower. */
class Member extends FakeServer {
  /** Undefined for a server that does not report it. */
  ready: boolean | undefined = true;
  /** How long a write or a linearizable read takes; Infinity for a member that is cut off. */
  quorumMs: number;
  isFull = false;
  /** The first revision that a new watch may ask for. */
  keepsFrom = 0;
  readonly #world: World;
  readonly #forwardsTo = new Map<Peer, string | null>();

  constructor(node: string, world: World, quorumMs: number) {
    super(node, world.store, 'n1');
    this.#world = world;
    this.quorumMs = quorumMs;
    this.greet = () => {
      const { cluster, limits, leader, ready } = this;
      const memberUrls = ['n1', 'n2', 'n3'].filter((each) => each !== node).map((each) => `http://${each}:1`);
      const welcome = { node, cluster, leader, leaderUrl: `http://${leader}:1`, memberUrls, limits };
      return encodeWelcome({ ...welcome, ...(ready !== undefined && { ready }) });
    };
    this.onRequest = (received) => this.#serve(received);
  }

  /** The first revision of each lasting watch that was opened here. */
  get watchedFrom(): number[] {
    return this.received.flatMap(({ command: { request } }) => {
      const watch = request.op === 'watch' && request.body.length > 0 ? decodeWatch(request.body) : undefined;
      return watch?.stays === true ? [watch.since] : [];
    });
  }

  override accept(peer: Peer): ReturnType<FakeServer['accept']> {
    const { message, closed } = super.accept(peer);
    return {
      closed,
      message: (frame) =>
        frame[0] === FRAME_FORWARD ? void this.#forwardsTo.set(peer, this.leader) : message(frame),
    };
  }

  #serve(received: Received): void {
    const { request } = received.command;
    const { clock, store } = this.#world;
    const after = (ms: number, reply: () => Reply): void => {
      if (ms < Infinity) clock.schedule(ms, () => received.reply(reply()));
    };
    const noData = (succeeded: boolean, revision = store.revision): Reply => ({
      ok: true,
      answer: { succeeded, revision, current: null, session: 0 },
    });
    if (request.op === 'watch') {
      const { since, waitMs, stays } = decodeWatch(request.body);
      if (since > 0 && since < this.keepsFrom) return received.reply(refusal('compacted'));
      return after(stays === true ? 0 : waitMs, () => noData(stays === true));
    }
    if (request.op === 'query') return after(request.serializable ? 0 : this.quorumMs, () => noData(true));
    if (request.op === 'get')
      return after(request.serializable ? 0 : this.quorumMs, () => store.apply(received.bytes));
    if (this.leader !== this.node && this.#forwardsTo.get(received.peer) !== this.leader)
      return received.reply(refusal('not_leader', this.leader, `http://${this.leader}:1`));
    if (this.isFull) return received.reply(refusal('busy'));
    // The write takes effect even if this member never hears of the commit.
    const reply = request.op === 'txn' ? leaseReply(request.body) : store.apply(received.bytes);
    after(this.quorumMs, () => reply);
  }
}

/** Three members in three regions. `n1` leads, and the client is in the region of `n3`. */
export class Regions extends World {
  readonly members: readonly [Member, Member, Member];

  constructor(roundTripMs = ROUND_TRIP_MS) {
    super(3);
    const place = (node: string): Member => {
      const member = new Member(node, this, roundTripMs);
      this.network.place(`${node}:1`, member);
      if (node !== 'n3') this.network.distance(`${node}:1`, roundTripMs);
      return member;
    };
    this.members = [place('n1'), place('n2'), place('n3')];
  }

  elect(leader: string): void {
    for (const member of this.members) member.leader = leader;
  }

  /** Makes one call after another for `forMs`, and returns the time that the last one took. */
  async keepCalling(forMs: number, call: () => Promise<unknown>): Promise<number> {
    let tookMs = NaN;
    for (const end = this.clock.monotonicNow() + forMs; this.clock.monotonicNow() < end;) {
      const began = this.clock.monotonicNow();
      await this.until(call());
      tookMs = this.clock.monotonicNow() - began;
      await this.clock.advance(100);
    }
    return tookMs;
  }
}

/** The nodes that `client` connects to, in order. */
export function routeOf(client: Client): string[] {
  const route: string[] = [];
  client.on('connect', ({ node }) => route.push(node));
  return route;
}
