// This folder takes a client's request to the leader and brings the answer back, while servers crash, hang and lose
// elections. A write that got no answer may still take effect, so it can be neither reported as failed nor simply
// repeated.
//
// A call is one request across all its attempts. A link is one WebSocket connection, on which the server's first
// message, the welcome, names its cluster and leader. A channel is a queue of calls that outlives its links. A session
// numbers a client's writes, so that the cluster recognises a repeated one.
//
// Three invariants hold. Every call is resolved or rejected exactly once. A write that may have taken effect is resent
// only with the same session and sequence number; if the client gives up on it, the error says that its outcome is
// unknown. A session, lease or revision of one cluster is never used in an unrelated one.
//
// Read the files in this order:
// - channel.ts batches calls into frames, and requeues them when a link fails. It pauses when a server is busy, and
//   refuses keys and values above the server's limits.
// - call.ts decides after each reply, lost connection or timeout whether to resend, and whether the outcome is unknown.
//   pending.ts settles its promise, also on an abort, and deadline-queue.ts runs the timers.
// - session-manager.ts opens a session for the first write, and replaces an expired one.
// - link.ts matches replies to calls (in-flight.ts), and drops a server that stays silent on an open connection.
//   failure-detector.ts sets how long that silence may last, and allows more on slow networks. stuck-writes.ts finds
//   out why writes get no answer: either they are still being transferred, or the cluster cannot commit them.
// - leader-finder.ts tries the endpoints and follows leader hints, with the cache in address-book.ts. If the leader is
//   unreachable, it uses a follower that forwards requests. leader-probe.ts then looks for a direct connection again.
// - nearest-member.ts moves from a distant leader to a nearby follower, and back if that follower lags. survey.ts
//   measures the members for it.
// - cluster-identity.ts refuses a server of another cluster, such as a wiped node that runs alone, and decides when to
//   switch to a restored cluster.
// - watch-channels.ts gives watches their own connections, with heartbeats that reveal a dead server. watch-call.ts
//   resumes a watch after the last revision received.
// - hedge.ts repeats a lease renewal on a second connection to the leader, when the first is busy or leads to a nearby
//   follower. In the latter case, write-router.ts sends bulk writes straight to the leader.

import { SeaworthyError } from '../errors.ts';
import { backoffDelay } from '../system/backoff.ts';
import type { Endpoint } from '../system/endpoint.ts';
import type { Cancel } from '../system/ports.ts';
import { ITEM_HEADER_BYTES } from '../wire/frame.ts';
import type { Limits, ErrorReply, Reply, Welcome } from '../wire/index.ts';
import type { Call } from './call.ts';
import { LeaderFinder, type LeaderFinderOptions } from './leader-finder.ts';
import { LeaderProbe } from './leader-probe.ts';
import type { Link, LinkOwner } from './link.ts';
import { NearestMember } from './nearest-member.ts';
import type { ReadyWait } from './pending.ts';

export interface ChannelOptions extends LeaderFinderOptions {
  /** Whether the channel may move from a distant server to a nearby follower. */
  readonly mayMove: boolean;
}

export interface ChannelHooks {
  onConnect(endpoint: Endpoint, welcome: Welcome): void;
  onDisconnect(endpoint: Endpoint, welcome: Welcome, error: SeaworthyError): void;
  onLeader(node: string): void;
  /** The call had no effect, because the server no longer knows its session. */
  onSessionExpired(call: Call): void;
}

export const NO_HOOKS: Pick<ChannelHooks, 'onConnect' | 'onDisconnect' | 'onLeader'> = {
  onConnect: () => undefined,
  onDisconnect: () => undefined,
  onLeader: () => undefined,
};

/**
 * Request batching over one connection: a queue of calls, the link in use, and the search for a new
 * link when it fails. Calls made in one tick of the event loop are sent in one frame.
 */
export class Channel implements LinkOwner {
  readonly #options: ChannelOptions;
  readonly #hooks: ChannelHooks;
  readonly #finder: LeaderFinder;
  readonly #probe: LeaderProbe;
  readonly #nearest: NearestMember;
  readonly #readyWaits = new Set<ReadyWait>();
  /** Links that accept no new calls but still await replies. */
  readonly #draining = new Set<Link>();
  readonly #delays = new Map<Call, Cancel>();
  #queue: Call[] = [];
  #sorted = true;
  #current: Link | undefined;
  #failure: SeaworthyError | undefined;
  #flushDue = false;
  #pause: Cancel | undefined;
  #pauses = 0;
  #orders = 0;
  #closed = false;

  constructor(options: ChannelOptions, hooks: ChannelHooks) {
    this.#options = options;
    this.#hooks = hooks;
    this.#finder = new LeaderFinder(options, {
      wanted: () => this.#wanted(),
      onFound: (link) => {
        this.#use(link);
      },
      onMiss: (error) => {
        this.#failure = error;
      },
      onRefused: (error) => {
        for (const call of this.#queue.splice(0)) call.refuse(error);
        for (const wait of this.#readyWaits) wait.fail(error);
      },
    });
    this.#probe = new LeaderProbe(options, (link) => {
      this.#moveTo(link, `${link.endpoint} is the leader and can be reached`);
    });
    this.#nearest = new NearestMember(options, {
      onMove: (link, reason) => this.#moveTo(link, reason),
      onLeader: (node) => hooks.onLeader(node),
    });
  }

  /** The reason for having no connection; undefined while connected, or if none is known. */
  get failure(): SeaworthyError | undefined {
    return this.#current === undefined ? (this.#options.book.cluster.mismatch ?? this.#failure) : undefined;
  }

  /** The time since the connection last made progress; Infinity without one. */
  get quietMs(): number {
    return this.#current?.quietMs ?? Infinity;
  }

  /**
   * Whether a connection that awaits replies is busy transferring a message that is large relative to its bandwidth.
   */
  get isTransferring(): boolean {
    return this.#current?.isTransferring === true || [...this.#draining].some((link) => link.isTransferring);
  }

  /** Whether the server answers other calls, but not the writes. */
  get hasStuckWrites(): boolean {
    return this.#current?.hasStuckWrites === true;
  }

  /** Whether the channel uses a follower in place of the leader. */
  get isForwarding(): boolean {
    return this.#current?.isForwarding === true;
  }

  /** Whether the channel has chosen a follower although it can reach the leader. */
  get usesNearbyFollower(): boolean {
    return this.#current !== undefined && this.#nearest.hasChosen(this.#current);
  }

  submit(call: Call): void {
    call.order = ++this.#orders;
    this.#enqueue(call);
  }

  /** Cancels a watch on the server. */
  endWatch(call: Call): void {
    this.#current?.endWatch(call);
    for (const link of this.#draining) link.endWatch(call);
  }

  /** Pauses or resumes a watch on the server. Returns false if no server took the request. */
  pauseWatch(call: Call, isPaused: boolean): boolean {
    return [this.#current, ...this.#draining].some((link) => link?.pauseWatch(call, isPaused) === true);
  }

  /** Settles `wait` once the channel is connected. */
  whenReady(wait: ReadyWait): void {
    if (this.#current !== undefined) {
      wait.succeed();
      return;
    }
    this.#readyWaits.add(wait);
    this.#finder.start();
  }

  /**
   * Drops the connections to the old cluster when the client switches, and returns all open calls.
   */
  leaveCluster(error: SeaworthyError): readonly Call[] {
    for (const link of [...this.#draining]) link.abort(error);
    this.#current?.abort(error);
    for (const cancel of this.#delays.values()) cancel();
    const calls = [...this.#queue.splice(0), ...this.#delays.keys()];
    this.#delays.clear();
    return calls.filter(({ settled }) => !settled).sort((a, b) => a.order - b.order);
  }

  /** Closes all connections. If `last` is given and can be sent immediately, it is sent first. */
  close(last?: Uint8Array): void {
    this.#closed = true;
    this.#finder.stop();
    this.#probe.stop();
    this.#nearest.stop();
    this.#pause?.();
    for (const cancel of this.#delays.values()) cancel();
    for (const link of this.#draining) link.close();
    const link = this.#current;
    this.#current = undefined;
    if (link === undefined) return;
    if (last !== undefined && link.capacity > 0) link.sendLast(last);
    else link.close();
  }

  onWelcome(link: Link): void {
    throw new Error(`a second welcome from ${link.endpoint}`);
  }

  onReply(link: Link, call: Call, reply: Reply): void {
    if (reply.ok) {
      this.#finder.succeeded();
      this.#pauses = 0;
      if (link.isForwarding) this.#probe.poll();
      // A channel for serializable reads keeps its server, because the next one might return older data.
      const { leader, mayMove } = this.#options;
      if (mayMove && (leader || call.request.op === 'watch')) this.#nearest.poll();
    }
    if (!call.settled) {
      const verdict = call.receive(reply);
      if (verdict === 'expired') this.#hooks.onSessionExpired(call);
      else if (verdict === 'again') this.#retry(call, reply.ok ? undefined : reply.refusal);
    }
    if (!reply.ok && link === this.#current) this.#reactToRefusal(link, reply.refusal);
    if (this.#draining.has(link)) this.#drained(link);
    // A draining link may refuse a call after the search for a new link has ended.
    if (this.#queue.length > 0) this.#wake();
  }

  onWritable(): void {
    this.#flushSoon();
  }

  onClose(link: Link, error: SeaworthyError, lost: readonly Call[]): void {
    this.#draining.delete(link);
    for (const call of lost) if (!call.settled && call.lost(error) === 'again') this.#requeue(call);
    if (link === this.#current) {
      this.#leave(link, error);
      this.#finder.failed(link.endpoint, error);
    }
    this.#wake();
  }

  #wanted(): boolean {
    this.#queue = this.#queue.filter((call) => !call.settled);
    for (const wait of this.#readyWaits) if (wait.settled) this.#readyWaits.delete(wait);
    return this.#queue.length > 0 || this.#readyWaits.size > 0;
  }

  #enqueue(call: Call): void {
    this.#requeue(call);
    this.#wake();
  }

  #requeue(call: Call): void {
    const last = this.#queue.at(-1);
    if (last !== undefined && last.order > call.order) this.#sorted = false;
    this.#queue.push(call);
  }

  #wake(): void {
    if (this.#closed) return;
    if (this.#current !== undefined) this.#flushSoon();
    else if (this.#queue.length > 0) this.#finder.start();
  }

  /**
   * Requeues a call at once if it was definitely rejected. Backs off first after an indeterminate reply, and during an
   * upgrade.
   */
  #retry(call: Call, refusal: ErrorReply | undefined): void {
    const isUpgrade = refusal?.code === 'upgrade_incomplete';
    if (!isUpgrade && refusal?.code !== 'outcome_unknown' && refusal?.code !== 'internal') {
      this.#requeue(call);
      return;
    }
    const { backoff, ports } = this.#options;
    const delayMs = backoffDelay(
      backoff,
      isUpgrade ? Infinity : call.indeterminateAttempts - 1,
      ports.random,
    );
    const cancel = ports.clock.schedule(delayMs, () => {
      this.#delays.delete(call);
      if (!call.settled) this.#enqueue(call);
    });
    this.#delays.set(call, cancel);
  }

  /** Pauses, or leaves the server, if the error is about the server and not about the request. */
  #reactToRefusal(link: Link, refusal: ErrorReply): void {
    const error = new SeaworthyError(refusal.code, `${link.endpoint}: ${refusal.message}`);
    if (refusal.code === 'busy') {
      this.#pauseSending();
      this.#nearest.doubt();
    }
    if (refusal.code !== 'not_leader' && refusal.code !== 'shutting_down') return;
    this.#leave(link, error);
    this.#draining.add(link);
    // Watches need no leader, so a server that refuses them must be cut off or lagging. It is treated as failed.
    if (refusal.code === 'shutting_down' || !this.#options.leader) this.#finder.failed(link.endpoint, error);
    else {
      if (refusal.leader !== null) this.#hooks.onLeader(refusal.leader);
      this.#finder.follow(refusal, error);
    }
    this.#wake();
  }

  #use(link: Link): void {
    const { welcome } = link;
    if (welcome === undefined) throw new Error('a link is used before its welcome');
    link.owner = this;
    this.#current = link;
    this.#failure = undefined;
    this.#hooks.onConnect(link.endpoint, welcome);
    if (welcome.leader !== null) this.#hooks.onLeader(welcome.leader);
    if (link.isForwarding && !this.#nearest.hasChosen(link)) this.#probe.begin(welcome);
    else this.#nearest.begin(link);
    for (const wait of this.#readyWaits) wait.succeed();
    this.#readyWaits.clear();
    this.#flushSoon();
  }

  /** Switches to `link` although the link in use still works. The calls that are open there may finish. */
  #moveTo(link: Link, reason: string): void {
    const old = this.#current;
    const error = new SeaworthyError('unavailable', reason);
    if (old !== undefined) this.#leave(old, error);
    this.#use(link);
    if (old === undefined) return;
    this.#draining.add(old);
    // A watch never finishes, so it is resumed on the new link as after a failure.
    if (this.#options.leader) this.#drained(old);
    else old.abort(error);
  }

  #leave(link: Link, error: SeaworthyError): void {
    const { book, ports } = this.#options;
    book.cluster.markSeen(ports.clock.monotonicNow());
    this.#current = undefined;
    this.#probe.stop();
    this.#nearest.stop();
    this.#failure = error;
    if (link.welcome !== undefined) this.#hooks.onDisconnect(link.endpoint, link.welcome, error);
  }

  #drained(link: Link): void {
    if (link.waiting > 0) return;
    this.#draining.delete(link);
    link.close();
  }

  #pauseSending(): void {
    if (this.#pause !== undefined) return;
    const { backoff, ports } = this.#options;
    this.#pause = ports.clock.schedule(backoffDelay(backoff, this.#pauses++, ports.random), () => {
      this.#pause = undefined;
      this.#wake();
    });
  }

  #flushSoon(): void {
    if (this.#flushDue) return;
    this.#flushDue = true;
    this.#options.ports.clock.defer(() => {
      this.#flushDue = false;
      this.#flush();
    });
  }

  #flush(): void {
    const link = this.#current;
    if (link?.welcome === undefined || this.#pause !== undefined) return;
    if (!this.#sorted) this.#queue.sort((a, b) => a.order - b.order);
    this.#sorted = true;
    const { limits } = link.welcome;
    const now = this.#options.ports.clock.monotonicNow();
    const latencyMs = link.latencyMs(now);
    const isTooLate = (call: Call): boolean => call.isTooLate(now, latencyMs);
    let taken = 0;
    while (taken < this.#queue.length && link.capacity > 0) {
      const batch: Call[] = [];
      taken = this.#fill(batch, taken, link.capacity, limits, isTooLate);
      if (batch.length > 0) link.send(batch);
    }
    this.#queue.splice(0, taken);
  }

  /**
   * Moves calls from the queue into `batch` for as long as they fit into one frame; returns the
   * next queue index.
   */
  #fill(
    batch: Call[],
    from: number,
    capacity: number,
    limits: Limits,
    isTooLate: (call: Call) => boolean,
  ): number {
    let bytes = 1;
    let at = from;
    for (; at < this.#queue.length && batch.length < capacity; at++) {
      const call = this.#queue[at] as Call;
      if (call.settled) continue;
      const rejection = exceeds(call, limits) ?? (isTooLate(call) ? tooLate() : undefined);
      if (rejection !== undefined) {
        call.refuse(rejection);
        continue;
      }
      const size = ITEM_HEADER_BYTES + call.bytes.length;
      if (bytes + size > limits.frameBytes && batch.length > 0) break;
      bytes += size;
      batch.push(call);
    }
    return at;
  }
}

function tooLate(): SeaworthyError {
  return new SeaworthyError(
    'busy',
    'the write was not sent, because too many calls are open to get an answer in time',
  );
}

function exceeds({ request, bytes }: Call, limits: Limits): SeaworthyError | undefined {
  const key = 'key' in request ? request.key.length : 0;
  if (key > limits.keyBytes)
    return new SeaworthyError(
      'key_too_long',
      `the key has ${key} bytes; the maximum is ${limits.keyBytes} (--max-key-bytes)`,
    );
  const values = [
    'value' in request ? request.value.length : 0,
    request.op === 'cas' ? (request.expected?.length ?? 0) : 0,
  ];
  const value = Math.max(...values);
  if (value > limits.valueBytes) {
    const text = `the value has ${value} bytes; the maximum is ${limits.valueBytes} (--max-value-bytes)`;
    return new SeaworthyError('value_too_large', text);
  }
  const frame = 1 + ITEM_HEADER_BYTES + bytes.length;
  if (frame > limits.frameBytes) {
    const text = `the request needs a frame of ${frame} bytes; the maximum is ${limits.frameBytes}`;
    return new SeaworthyError('frame_too_large', text);
  }
  return undefined;
}
