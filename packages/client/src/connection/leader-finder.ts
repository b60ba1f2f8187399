import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import { backoffDelay, type Backoff } from '../system/backoff.ts';
import { parseEndpoint, schemeOfAll, type Endpoint } from '../system/endpoint.ts';
import type { Cancel, ClientPorts } from '../system/ports.ts';
import type { Welcome } from '../wire/index.ts';
import type { AddressBook } from './address-book.ts';
import { Link, type LinkOwner } from './link.ts';

export interface LeaderFinderOptions {
  readonly endpoints: readonly Endpoint[];
  /** Whether to look for the leader. If false, the first server that answers is used. */
  readonly leader: boolean;
  /** Whether addresses advertised by servers may be used, besides `endpoints`. */
  readonly discover: boolean;
  /**
   * Whether `endpoints` represent the whole cluster, as opposed to one chosen server. If so, the other members are
   * tried when no endpoint is usable, and the client may switch to another cluster that answers at the endpoints.
   */
  readonly anyMember: boolean;
  readonly attemptTimeoutMs: number;
  readonly backoff: Backoff;
  readonly ports: ClientPorts;
  readonly book: AddressBook;
}

export interface LeaderFinderHooks {
  /** Whether any call still waits for a connection. */
  wanted(): boolean;
  /** Receives a usable link and must set its owner. */
  onFound(link: Link): void;
  /** An attempt did not produce a link. */
  onMiss(error: SeaworthyError): void;
  /** All endpoints have refused the handshake, so the waiting calls must fail. */
  onRefused(error: SeaworthyError): void;
}

/** The leader according to one server. */
export interface LeaderHint {
  readonly leader: string | null;
  readonly leaderUrl: string | null;
}

/**
 * Converts an address that a server advertised to an endpoint. Returns undefined if the client may not use that
 * address.
 */
export function namedEndpoint(
  url: string | null | undefined,
  { discover, endpoints }: Pick<LeaderFinderOptions, 'discover' | 'endpoints'>,
): Endpoint | undefined {
  if (url === null || url === undefined) return undefined;
  try {
    const endpoint = parseEndpoint(url, schemeOfAll(endpoints));
    return discover || endpoints.includes(endpoint) ? endpoint : undefined;
  } catch {
    // The address is malformed, or lacks the TLS that this client uses. Neither is a reason to fail.
    return undefined;
  }
}

/**
 * Leader discovery with staggered connection attempts, so that a dead or silent server does not
 * stall the client.
 *
 * Tries the endpoints in order and follows their leader hints; while one is slow to answer, the
 * next is tried in parallel. The first round is immediate, later ones back off. If the leader is
 * unreachable, a follower that forwards to it is used instead.
 */
export class LeaderFinder implements LinkOwner {
  readonly #options: LeaderFinderOptions;
  readonly #hooks: LeaderFinderHooks;
  readonly #attempts = new Map<Endpoint, Link>();
  /**
   * For each endpoint, one connection attempt that has timed out but is kept open. This lets a slow handshake finish,
   * while new attempts quickly find a server that has just come back.
   */
  readonly #overdue = new Map<Endpoint, Link>();
  /** The endpoints tried in this search, with the time of the first attempt. */
  readonly #firstTriedAt = new Map<Endpoint, number>();
  /** The endpoints that have refused the handshake in this search. */
  readonly #refusing = new Set<Endpoint>();
  #timer: Cancel | undefined;
  #cursor = 0;
  #misses = 0;
  #hops = 0;

  constructor(options: LeaderFinderOptions, hooks: LeaderFinderHooks) {
    this.#options = options;
    this.#hooks = hooks;
  }

  /** Looks for a server, unless that is under way already. */
  start(): void {
    if (this.#timer === undefined && this.#attempts.size === 0) this.#stepLater();
  }

  stop(): void {
    this.#timer?.();
    this.#timer = undefined;
    for (const link of [...this.#attempts.values(), ...this.#overdue.values()]) link.destroy();
    this.#attempts.clear();
    this.#overdue.clear();
    this.#firstTriedAt.clear();
    this.#refusing.clear();
  }

  /** Resets the backoff after a successful request. */
  succeeded(): void {
    this.#misses = 0;
    this.#hops = 0;
  }

  /** Reports that the link in use has failed. */
  failed(endpoint: Endpoint, error: SeaworthyError): void {
    this.#suspect(endpoint);
    this.#missed(error);
  }

  /** Follows the leader hint of a `not_leader` error. */
  follow(hint: LeaderHint, error: SeaworthyError): void {
    const target = this.#resolve(hint);
    if (target !== undefined && this.#mayHop(target)) this.#step(target);
    else {
      this.#missed(error);
      this.start();
    }
  }

  onWelcome(link: Link, welcome: Welcome): void {
    const { book, ports, anyMember } = this.#options;
    if (this.#takeOverdue(link)) this.#attempts.get(link.endpoint)?.destroy();
    try {
      book.learn(link.endpoint, welcome, ports.clock.monotonicNow(), anyMember);
    } catch (error) {
      if (!isSeaworthyError(error)) throw error;
      this.#drop(link, error);
      return;
    }
    // A server names its cluster only once per connection. A link to a server that does not know its cluster yet could
    // therefore carry a watch into another cluster unnoticed.
    const isSuitable = this.#options.leader
      ? welcome.leader === welcome.node
      : !book.cluster.isUndecided(welcome);
    if (isSuitable) this.#found(link);
    else if (welcome.leader === null)
      this.#drop(link, new SeaworthyError('unavailable', `${welcome.node} knows no leader`));
    else this.#redirect(link, welcome, welcome.leader);
  }

  onReply(): void {
    throw new Error('a link that is not in use yet got a reply');
  }

  onWritable(): void {
    throw new Error('a link that is not in use yet was full');
  }

  onOverdue(link: Link, error: SeaworthyError): boolean {
    if (this.#overdue.has(link.endpoint)) return false;
    this.#overdue.set(link.endpoint, link);
    this.#moveOn(link, error);
    return true;
  }

  onClose(link: Link, error: SeaworthyError): void {
    if (isSeaworthyError(error.cause) && error.cause.code === 'invalid_request')
      this.#noteRefusal(link, error);
    if (!this.#takeOverdue(link)) this.#moveOn(link, error);
  }

  /**
   * A client that no endpoint has ever admitted is set up wrongly, and retrying would only hide that. A client that has
   * been connected keeps trying, so that a proxy's passing fault does not end its watches and leases.
   */
  #noteRefusal(link: Link, { message }: SeaworthyError): void {
    const { book, endpoints } = this.#options;
    this.#refusing.add(link.endpoint);
    if (endpoints.every((each) => this.#refusing.has(each) && book.nodeAt(each) === undefined))
      this.#hooks.onRefused(new SeaworthyError('invalid_request', message));
  }

  /** Forgets `link` if it is an overdue attempt, and returns whether it was. */
  #takeOverdue(link: Link): boolean {
    return this.#overdue.get(link.endpoint) === link && this.#overdue.delete(link.endpoint);
  }

  #moveOn(link: Link, error: SeaworthyError): void {
    this.#attempts.delete(link.endpoint);
    this.#suspect(link.endpoint);
    this.#missed(error);
    this.#stepLater();
  }

  /**
   * Handles a `link` that reached a follower. Connects to the leader if the leader's address is known, and otherwise
   * uses the follower.
   */
  #redirect(link: Link, { node, leaderUrl }: Welcome, leader: string): void {
    const known = this.#options.book.endpointOf(leader);
    const target = known ?? this.#unidentified() ?? namedEndpoint(leaderUrl, this.#options);
    if (link.canForward && (target === undefined || this.#isUnreachable(leader, target))) {
      link.enableForwarding();
      this.#found(link);
    } else if (target === undefined) {
      // The follower's `not_leader` reply to the first request will carry the leader's address.
      this.#found(link);
    } else if (this.#attempts.has(target) || this.#mayHop(target)) {
      this.#attempts.delete(link.endpoint);
      link.close();
      this.#step(target);
    } else {
      const text = `${node} names ${leader} as the leader, which does not respond`;
      this.#drop(link, new SeaworthyError('unavailable', text));
    }
  }

  /** Whether the leader, which is most likely at `target`, has had enough time to answer during this search. */
  #isUnreachable(leader: string, target: Endpoint): boolean {
    const { attemptTimeoutMs, book, endpoints, ports } = this.#options;
    const triedAt = this.#firstTriedAt.get(target);
    if (triedAt === undefined) return false;
    const waitedMs = ports.clock.monotonicNow() - triedAt;
    // A leader that was reachable may have just died: an election is then under way, and no
    // follower could forward anything.
    const wasReachable = book.endpointOf(leader) !== undefined;
    if (wasReachable || endpoints.some((endpoint) => book.nodeAt(endpoint) === undefined))
      return waitedMs >= attemptTimeoutMs;
    return !this.#attempts.has(target) || waitedMs >= attemptTimeoutMs / 4;
  }

  #found(link: Link): void {
    this.#attempts.delete(link.endpoint);
    this.stop();
    this.#hooks.onFound(link);
  }

  #drop(link: Link, error: SeaworthyError): void {
    this.#attempts.delete(link.endpoint);
    link.close();
    this.#missed(error);
    this.#stepLater();
  }

  #missed(error: SeaworthyError): void {
    this.#misses++;
    this.#hooks.onMiss(error);
  }

  /** Tries the next server after the backoff that is due. */
  #stepLater(): void {
    const { endpoints, backoff, ports } = this.#options;
    const round = this.#misses - endpoints.length;
    if (round < 0 || this.#misses === 0) {
      this.#step();
      return;
    }
    this.#arm(backoffDelay(backoff, round, ports.random));
  }

  #arm(delayMs: number): void {
    this.#timer?.();
    this.#timer = this.#options.ports.clock.schedule(delayMs, () => {
      this.#timer = undefined;
      this.#hops = 0;
      this.#step();
    });
  }

  #step(target?: Endpoint): void {
    if (!this.#hooks.wanted()) {
      this.stop();
      return;
    }
    const endpoint = target ?? this.#rotate();
    // Every endpoint is being tried; the search continues when an attempt ends.
    if (endpoint === undefined || this.#attempts.has(endpoint)) return;
    const { attemptTimeoutMs, ports } = this.#options;
    this.#attempts.set(endpoint, new Link(endpoint, this, ports, attemptTimeoutMs));
    if (!this.#firstTriedAt.has(endpoint)) this.#firstTriedAt.set(endpoint, ports.clock.monotonicNow());
    this.#arm(attemptTimeoutMs / 4);
  }

  /** The next endpoint, round-robin, that is not being tried; recently failed ones come last. */
  #rotate(): Endpoint | undefined {
    // Advertised addresses may be unreachable from here, so every configured endpoint is tried
    // first.
    const { endpoints: configured, leader } = this.#options;
    const isExhausted = configured.every(
      (each) => this.#firstTriedAt.has(each) || (!leader && this.#isSuspect(each)),
    );
    const endpoints = isExhausted ? [...configured, ...this.#otherMembers()] : configured;
    const rotation = endpoints.map(
      (_, step) => endpoints[(this.#cursor + step) % endpoints.length] as Endpoint,
    );
    const free = rotation.filter((endpoint) => !this.#attempts.has(endpoint));
    const chosen = free.find((endpoint) => !this.#isSuspect(endpoint)) ?? free[0];
    if (chosen !== undefined) this.#cursor = (endpoints.indexOf(chosen) + 1) % endpoints.length;
    return chosen;
  }

  #otherMembers(): readonly Endpoint[] {
    const { anyMember, book, endpoints } = this.#options;
    if (!anyMember) return [];
    const named = book.memberUrls.flatMap((url) => namedEndpoint(url, this.#options) ?? []);
    return named.filter((endpoint) => !endpoints.includes(endpoint));
  }

  /** A configured endpoint whose node is not known yet. */
  #unidentified(): Endpoint | undefined {
    const { endpoints, book } = this.#options;
    return endpoints.find((endpoint) => book.nodeAt(endpoint) === undefined && !this.#isSuspect(endpoint));
  }

  #resolve({ leader, leaderUrl }: LeaderHint): Endpoint | undefined {
    const known = leader === null ? undefined : this.#options.book.endpointOf(leader);
    return known ?? namedEndpoint(leaderUrl, this.#options);
  }

  /**
   * Whether a leader hint may be followed at once. It may not if `target` has just failed, or if the hints lead in a
   * loop.
   */
  #mayHop(target: Endpoint): boolean {
    if (this.#isSuspect(target) || this.#hops > this.#options.endpoints.length + 2) return false;
    this.#hops++;
    return true;
  }

  #suspect(endpoint: Endpoint): void {
    const { book, backoff, ports } = this.#options;
    book.suspect(endpoint, ports.clock.monotonicNow() + backoff.maxMs);
  }

  #isSuspect(endpoint: Endpoint): boolean {
    return this.#options.book.isSuspect(endpoint, this.#options.ports.clock.monotonicNow());
  }
}
