import {
  decodeOutcomes,
  encodeCommand,
  encodeTransaction,
  encodeWatch,
  toRange,
  toTransaction,
  type Answer,
  type Reply,
  type Request,
} from '@seaworthy/client/wire';
import { INITIAL_SETTINGS } from '@seaworthy/kv-server/internal';

import type { KeysAction } from '../../../runner/history/transaction.ts';
import { members } from '../../../simulator/engine/world/finish.ts';
import { TEXT } from '../../system/result-mapping.ts';
import { changesOf } from '../../system/wire-calls.ts';
import type { QuietWork } from '../plan.ts';
import type { StoreNode } from '../store-program.ts';
import type { StoreWorld } from '../store-world.ts';
import {
  answerDuringPauseMs,
  answerMs,
  earlyAnswerMs,
  leaseMs,
  measuringMs,
  sessionMs,
  unwatchedMs,
} from './time-limits.ts';

const PREFIX = 'quiet/';
/** This wait is long, so that no progress notification wakes a node. */
const WATCH_WAIT_MS = 30_000;

/**
 * Checks `timeliness`. It sends the plan's `quietWork` to a cluster that has healed and caught up, and requires each
 * answer, event and expiry to come within its documented time. The cluster must be idle: under load, the next request
 * would wake a node that had missed a wake-up, and so hide the bug.
 */
export async function playQuietPhase(world: StoreWorld): Promise<void> {
  const { quietWork = [], faults, durationMs } = world.plan;
  if (world.violation !== null || quietWork.length === 0) return;
  // Skip the phase if the plan has faults after its end, because healing does not cancel them.
  if (faults.some(({ atMs }) => atMs >= durationMs)) return;
  await new QuietPhase(world).play(quietWork);
}

class QuietPhase {
  readonly #world: StoreWorld;
  readonly #members: readonly StoreNode[];
  /** The members with a watch. The others hear of a commit only by a heartbeat, or if their own client waits for it. */
  readonly #watched: readonly StoreNode[];
  readonly #cluster: string;
  /** The events that the watches have reported, in the format of `eventName`. */
  readonly #events = new Set<string>();
  #openDemands = 0;

  constructor(world: StoreWorld) {
    this.#world = world;
    this.#members = members(world);
    this.#watched = this.#members.filter((node) => node === world.leader || world.random.chance(0.5));
    this.#cluster = describeCluster(world);
  }

  async play(work: readonly QuietWork[]): Promise<void> {
    const world = this.#world;
    world.note('the quiet phase begins');
    // A leadership transfer or a message from before the healing may still be under way.
    await world.pass(world.plan.electionTimeoutMs + measuringMs(world.plan));
    for (const node of this.#members) {
      if (this.#watched.includes(node)) this.#watch(node);
      // The simulator keeps a watch of its own on every node, which must not make this one hear of commits sooner.
      else if (node.process?.node) node.process.node.awaitsCommits = () => false;
    }
    for (const [position, piece] of work.entries()) {
      await world.pass(piece.afterMs);
      if (world.violation !== null || this.#isDisturbed) break;
      await this.#perform(piece, `${PREFIX}${position}`);
    }
    await this.#passDeadlines();
    if (!this.#isDisturbed) world.exercised.quietPhases++;
    world.note(`the quiet phase ${this.#isDisturbed ? 'was disturbed' : 'is over'}`);
  }

  /**
   * Whether the cluster has been disturbed since the phase began. Some faults take effect after the healing, such as a
   * sync that was set up to fail, or a repair by an operator.
   */
  get #isDisturbed(): boolean {
    return describeCluster(this.#world) !== this.#cluster;
  }

  async #perform(work: QuietWork, key: string): Promise<void> {
    const { leader, plan, random } = this.#world;
    if (leader === undefined) return this.#violate('there is no leader');
    const followers = this.#members.filter((node) => node !== leader);
    const mayAskFollower = followers.length > 0 && (work.type === 'get' || plan.forwardProposals);
    const node = work.node === 'follower' && mayAskFollower ? random.pick(followers) : leader;
    this.#world.note(`quiet work ${JSON.stringify(work)} at ${node.id}`);
    switch (work.type) {
      case 'get':
        await this.#call(node, getOf(key));
        return;
      case 'get-during-pause':
        return this.#readDuringPause(leader, key);
      case 'put':
        return this.#put(node, leader, key);
      case 'lease':
        // The lease must outlive the answer to its grant and the put that uses it.
        return this.#expireLease(node, key, Math.max(work.ttlMs, Math.ceil(2 * answerMs(plan))));
      case 'session':
        return this.#expireSession(node, leader);
    }
  }

  async #put(node: StoreNode, leader: StoreNode, key: string): Promise<void> {
    const { plan } = this.#world;
    const revisionOn = ({ process }: StoreNode): number => process?.status(false)?.revision ?? 0;
    const before = revisionOn(leader);
    for (const member of this.#members)
      this.#demand(
        `the put of ${key} on ${member.host}`,
        unwatchedMs(plan),
        () => revisionOn(member) > before,
      );
    this.#demandEvents('put', key, 0);
    const voters = leader.configuration?.configuration.voters ?? [];
    const withinMs = voters.length <= 3 && voters.includes(node.id) ? earlyAnswerMs(plan) : answerMs(plan);
    await this.#call(node, { op: 'put', key: Buffer.from(key), value: Buffer.from(key) }, withinMs);
  }

  /**
   * Reads on the leader while a follower is paused. This is the only request for which Raft needs a timer. So no other
   * request shows whether the leader schedules its next tick early when it needs to.
   */
  async #readDuringPause(leader: StoreNode, key: string): Promise<void> {
    const world = this.#world;
    // The pause would delay the events that are still due.
    await this.#passDeadlines();
    const voters = leader.configuration?.configuration.voters ?? [];
    const running = this.#members.filter(({ id }) => voters.includes(id));
    if (running.length - 1 <= voters.length / 2) return;
    const follower = world.random.pick(running.filter((node) => node !== leader));
    world.note(`${follower.id} is paused for a read on ${leader.id}`);
    follower.pause();
    await this.#call(leader, getOf(key), answerDuringPauseMs(world.plan));
    follower.resume();
  }

  async #expireLease(node: StoreNode, key: string, ttlMs: number): Promise<void> {
    const answer = await this.#call(node, transactionOf({ grant: ttlMs }));
    const [granted] = answer?.result === undefined ? [] : decodeOutcomes(answer.result);
    if (granted?.did !== 'lease') return this.#violate(`${node.id} granted no lease`);
    this.#demandEvents('expiry', key, leaseMs(ttlMs));
    await this.#call(node, transactionOf({ put: key, value: key, lease: granted.lease }));
    // Wait without writing. Another write would advance the log time and so expire the lease, but this test is about
    // the leader's timer.
    await this.#passDeadlines();
  }

  /** The other clients have stopped, so this session is the last to expire. */
  async #expireSession(node: StoreNode, leader: StoreNode): Promise<void> {
    const { sessionTtlMs } = this.#world.plan.limits ?? INITIAL_SETTINGS;
    await this.#call(node, { op: 'open-session' });
    const hasExpired = (): boolean => leader.process?.status(false)?.sessions === 0;
    this.#demand(
      `the expiry of a session on ${leader.id}`,
      sessionMs(sessionTtlMs) + answerMs(this.#world.plan),
      hasExpired,
    );
    await this.#passDeadlines();
  }

  async #call(
    node: StoreNode,
    request: Request,
    withinMs: number = answerMs(this.#world.plan),
  ): Promise<Answer | null> {
    const world = this.#world;
    const replies: (Reply | null)[] = [];
    world.senderTo(node)(encodeCommand(request), (reply) => replies.push(reply));
    this.#demand(`the answer of ${node.id} to a ${request.op}`, withinMs, () => replies.length > 0);
    await world.run(Infinity, () => replies.length > 0 || this.#openDemands === 0);
    const [reply] = replies;
    if (reply?.ok === false) this.#violate(`${node.id} refused a ${request.op}: ${reply.refusal.message}`);
    return reply?.ok === true ? reply.answer : null;
  }

  #watch(node: StoreNode): void {
    const range = toRange({ prefix: PREFIX }, TEXT);
    const body = encodeWatch({
      range,
      since: 0,
      waitMs: WATCH_WAIT_MS,
      previous: false,
      only: 'all',
      stays: true,
    });
    const onReply = (reply: Reply): void => {
      if (!reply.ok) return this.#world.note(`the quiet watch of ${node.id} ends: ${reply.refusal.message}`);
      for (const { key, version } of changesOf(reply.answer).told.flatMap(({ changes }) => changes))
        this.#events.add(eventName(version === 0 ? 'expiry' : 'put', key, node));
    };
    node.loop.schedule('witness', 0, () =>
      node.process?.service.openWatch(encodeCommand({ op: 'watch', body }), onReply, { caller: 'trusted' }),
    );
  }

  /** Every member with a watch must commit, apply and report a change that is written within `writtenMs`. */
  #demandEvents(change: 'put' | 'expiry', key: string, writtenMs: number): void {
    for (const node of this.#watched) {
      const name = eventName(change, key, node);
      this.#demand(name, writtenMs + answerMs(this.#world.plan), () => this.#events.has(name));
    }
  }

  #demand(what: string, withinMs: number, hasCome: () => boolean): void {
    this.#openDemands++;
    this.#world.scheduler.schedule(withinMs, () => {
      this.#openDemands--;
      if (!hasCome()) this.#violate(`${what} did not come within ${withinMs.toFixed(1)} ms`);
    });
  }

  async #passDeadlines(): Promise<void> {
    await this.#world.run(Infinity, () => this.#openDemands === 0);
  }

  #violate(message: string): void {
    if (!this.#isDisturbed) this.#world.violate('timeliness', `in a quiet, healthy cluster, ${message}`);
  }
}

/** Changes when a process starts or ends, or the members change. */
function describeCluster({ nodes, exercised }: StoreWorld): string {
  return [
    exercised.configurations,
    ...nodes.map(({ state, incarnation }) => `${state} ${incarnation}`),
  ].join();
}

function eventName(change: 'put' | 'expiry', key: string, { host }: StoreNode): string {
  return `the event for the ${change} of ${key} on ${host}`;
}

function getOf(key: string): Request {
  return { op: 'get', key: Buffer.from(key), serializable: false };
}

function transactionOf(action: KeysAction): Request {
  return { op: 'txn', body: encodeTransaction(toTransaction({ then: [action] }, TEXT)) };
}
