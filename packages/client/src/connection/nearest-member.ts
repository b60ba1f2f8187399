import type { Endpoint } from '../system/endpoint.ts';
import type { Cancel } from '../system/ports.ts';
import type { Welcome } from '../wire/index.ts';
import { namedEndpoint, type LeaderFinderOptions } from './leader-finder.ts';
import type { Link } from './link.ts';
import { Survey, timePings, timeRead, type Reading } from './survey.ts';
import { canResume } from './watch-call.ts';

/** A server with a shorter round trip is near enough. The zones of one region are well below it. */
const DISTANT_MS = 10;
/**
 * The client moves to a member whose reads take at most this share of the leader's time, and stays until they take more
 * than the second share. The gap keeps it from moving back and forth.
 */
const MOVE_SHARE = 0.75;
const STAY_SHARE = 1.25;
/** The first wait keeps a short-lived client from measuring anything. */
const FIRST_WAIT_MS = 1000;
const MAX_WAIT_MS = 60_000;
const CHECK_MS = 1000;
const MAX_CHECK_MS = 8000;

/** The nearby follower that a channel uses. */
interface Choice {
  readonly link: Link;
  readonly since: number;
  /** A read that takes longer suggests that the follower lags. */
  readonly limitMs: number;
}

/** The member to use after a survey. */
interface Verdict {
  readonly best: Reading;
  /** Set if that member is a nearby follower; see {@link Choice}. */
  readonly limitMs: number | undefined;
}

export interface NearestMemberHooks {
  /** Receives the link to use from now on, and must set its owner. */
  onMove(link: Link, reason: string): void;
  onLeader(node: string): void;
}

/**
 * Moves a channel from a distant server to a nearby member, and away from that member when it lags.
 *
 * A follower is chosen only if it is both clearly nearer and clearly faster at a linearizable read. That one test rules
 * out a follower that lags or is cut off. It also rules out clusters in which a follower saves no round trip, such as
 * those with a majority in the leader's region. Only replies trigger measurements, so an idle client stays idle.
 */
export class NearestMember {
  readonly #options: LeaderFinderOptions;
  readonly #hooks: NearestMemberHooks;
  /**
   * The shortest round trip ever seen to each node. A node that has once answered quickly is near, however busy it or
   * the client becomes later.
   */
  readonly #distances = new Map<string, number>();
  /** The link in use; undefined if there is nothing to gain by leaving it. */
  #link: Link | undefined;
  #choice: Choice | undefined;
  #survey: Survey | undefined;
  #surveyAt = 0;
  #waitMs = 0;
  /** The wait before a link's first survey. It grows while nearby members keep failing. */
  #firstWaitMs = FIRST_WAIT_MS;
  #checkAt = Infinity;
  #checkMs = CHECK_MS;
  #cancelCheck: Cancel | undefined;

  constructor(options: LeaderFinderOptions, hooks: NearestMemberHooks) {
    this.#options = options;
    this.#hooks = hooks;
  }

  /** Whether `link` leads to a follower that was chosen for being near. */
  hasChosen(link: Link): boolean {
    return this.#choice?.link === link;
  }

  /** Called when the channel begins to use `link`. */
  begin(link: Link): void {
    // A server that does not report its readiness also takes two round trips to forward a write.
    if (link.welcome?.ready === undefined) return;
    this.#link = link;
    this.#waitMs = this.#firstWaitMs;
    this.#surveyAt = this.#now + this.#waitMs;
  }

  /** Called when the channel stops using its link. */
  stop(): void {
    if (this.#link === undefined) return;
    if (this.#choice?.link === this.#link) this.#giveUp(this.#choice);
    this.#distanceTo(this.#link);
    this.#link = undefined;
    this.#cancelCheck?.();
    this.#survey?.close();
    this.#survey = undefined;
  }

  /** Called after a successful request; measures whatever is due. */
  poll(): void {
    const link = this.#link;
    if (link === undefined || this.#survey !== undefined) return;
    const now = this.#now;
    if (now >= this.#surveyAt) void this.#reconsider(link);
    else if (now >= this.#checkAt && this.#choice !== undefined) this.#check(this.#choice);
  }

  /** Called when the server refuses a request as busy, as a follower with a full disk does with every write. */
  doubt(): void {
    if (this.#choice !== undefined && this.#now >= this.#checkAt) this.#suspect(this.#choice);
  }

  get #now(): number {
    return this.#options.ports.clock.monotonicNow();
  }

  #giveUp({ since }: Choice): void {
    const hasLasted = this.#now - since >= MAX_WAIT_MS;
    this.#firstWaitMs = hasLasted ? FIRST_WAIT_MS : Math.min(MAX_WAIT_MS, 2 * this.#firstWaitMs);
    this.#choice = undefined;
  }

  #check(choice: Choice): void {
    this.#checkAt = Infinity;
    let isLate = false;
    const cancel = this.#options.ports.clock.schedule(choice.limitMs, () => {
      isLate = true;
      this.#suspect(choice);
    });
    this.#cancelCheck = cancel;
    void timeRead(choice.link).then((readMs) => {
      if (isLate || readMs === Infinity || this.#choice !== choice) return;
      cancel();
      this.#checkMs = CHECK_MS;
      this.#checkAt = this.#now + CHECK_MS;
    });
  }

  /**
   * The cause may as well be the client's own load or the whole cluster, so a survey decides. If such alarms keep
   * coming, they are heeded less often.
   */
  #suspect(choice: Choice): void {
    if (this.#choice !== choice || this.#survey !== undefined) return;
    this.#checkMs = Math.min(MAX_CHECK_MS, 2 * this.#checkMs);
    void this.#reconsider(choice.link);
  }

  async #reconsider(link: Link): Promise<void> {
    const survey = new Survey(this.#options);
    const isOver = (): boolean => this.#survey !== survey;
    this.#survey = survey;
    this.#cancelCheck?.();
    if (this.#choice === undefined) {
      const endpoints = this.#candidates(link);
      // The link itself is tried first, so that the client of a local cluster never opens another connection.
      if (endpoints.length > 1 && this.#distanceTo(link) >= DISTANT_MS) await timePings(link, DISTANT_MS);
      if (isOver()) return;
      if (endpoints.length <= 1 || this.#distanceTo(link) < DISTANT_MS) return this.stop();
    }
    const readings = await survey.run(this.#candidates(link));
    const verdict = isOver() ? undefined : this.#judge(link, readings);
    const isElsewhere = verdict !== undefined && verdict.best.welcome.node !== link.welcome?.node;
    const mayMove = isElsewhere && (await canResume(link.calls, verdict.best.link));
    if (isOver()) return;
    this.#survey = undefined;
    this.#waitMs = Math.min(MAX_WAIT_MS, 2 * this.#waitMs);
    this.#surveyAt = this.#now + this.#waitMs;
    this.#checkAt = this.#now + this.#checkMs;
    if (mayMove && verdict.best.link.isOpen) this.#move(verdict);
    else if (verdict !== undefined && !isElsewhere) this.#stay(link, verdict);
    survey.close();
  }

  /** Undefined if the readings do not allow a comparison. */
  #judge(link: Link, readings: readonly Reading[]): Verdict | undefined {
    const own = link.welcome?.node;
    const leader = readings.find(({ welcome }) => welcome.leader === welcome.node);
    // Watches need no leader, so their channel stays where it is unless another member is clearly better.
    const needsLeader = this.#options.leader || this.#choice !== undefined;
    const usual = needsLeader ? leader : readings.find(({ welcome }) => welcome.node === own);
    if (usual === undefined || usual.readMs === Infinity) return undefined;
    const usualMs = this.#distanceTo(usual.link);
    const isChosen = ({ welcome }: Reading): boolean => this.#choice !== undefined && welcome.node === own;
    const better = readings.filter(
      (each) =>
        each.welcome.ready === true &&
        usualMs >= DISTANT_MS + 2 * this.#distanceTo(each.link) &&
        each.readMs <= usual.readMs * (isChosen(each) ? STAY_SHARE : MOVE_SHARE),
    );
    better.sort((a, b) => this.#distanceTo(a.link) - this.#distanceTo(b.link));
    const best = better.find(isChosen) ?? better[0] ?? usual;
    const isNear = best !== usual && best !== leader;
    return { best, limitMs: isNear ? STAY_SHARE * usual.readMs : undefined };
  }

  #move({ best: { link, welcome }, limitMs }: Verdict): void {
    const { book, leader } = this.#options;
    const reason = `${link.endpoint} ${limitMs === undefined ? 'is the leader' : 'is nearer'} and answers sooner`;
    this.stop();
    book.learn(link.endpoint, welcome, this.#now);
    if (limitMs !== undefined) {
      this.#choice = { link, since: this.#now, limitMs };
      this.#checkMs = CHECK_MS;
      this.#checkAt = this.#now + CHECK_MS;
      if (leader) link.enableForwarding();
    }
    this.#hooks.onMove(link, reason);
  }

  /** The leader may have changed, which a client that only reads does not notice otherwise. */
  #stay(link: Link, { best: { welcome }, limitMs }: Verdict): void {
    if (welcome.leader !== null) this.#hooks.onLeader(welcome.leader);
    const since = this.#choice?.since ?? this.#now;
    this.#choice = limitMs === undefined ? undefined : { link, since, limitMs };
    if (limitMs !== undefined && this.#options.leader) link.enableForwarding();
  }

  #distanceTo(link: Link): number {
    const { node } = link.welcome as Welcome;
    const distanceMs = Math.min(link.roundTripMs, this.#distances.get(node) ?? Infinity);
    this.#distances.set(node, distanceMs);
    return distanceMs;
  }

  #candidates(link: Link): Endpoint[] {
    const { book, endpoints } = this.#options;
    const urls = [...(link.welcome?.memberUrls ?? []), ...book.memberUrls];
    const named = urls.flatMap((url) => namedEndpoint(url, this.#options) ?? []);
    return [...new Set([link.endpoint, ...endpoints, ...named])];
  }
}
