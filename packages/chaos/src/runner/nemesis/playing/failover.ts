import { pollRoles } from '../../environment/role-poller.ts';
import { removesNodes, type Effect } from '../../history/effects.ts';
import type { FaultRecord } from '../../history/event.ts';
import { awaitWrite } from '../interface/await-write.ts';
import type { FaultContext } from '../interface/fault.ts';
import type { Measured } from '../interface/injection.ts';
import type { NemesisContext } from '../interface/nemesis.ts';
import { peersOf } from '../interface/nodes.ts';

/**
 * The maximum time for which a fault is held, in election timeouts. The limit is lower for a system that is not known
 * to have elections.
 */
const PATIENCE = { elected: 35, none: 20, mostMs: 60_000 };
/** The new leader needs time to accept writes that conflict with the writes of the old leader. */
const AFTER_FAILOVER_MS = 2000;
/**
 * The clients of a deposed leader spend most of their time waiting for writes, so they make few stale reads. While two
 * nodes claim to lead, the fault is therefore held for up to a multiple of its length.
 */
const TWO_LEADERS = { lengths: 4, mostMs: 12_000 };
/**
 * How long the fault is held so that a new leader, and the drivers that must find it, can complete their first write.
 * Until that write, the new leader may still try to fetch data that only the old leader has, as MongoDB does. Healing
 * the fault would let it get that data.
 */
const FIRST_WRITE_MS = 8000;
/**
 * A failover counts as quick if it happens within this many election timeouts. A timeout of less than a second is
 * counted as one second.
 */
const QUICK_TIMEOUTS = 2.5;
/**
 * After a quick failover, the fault is held this much longer, so that clients can use both the old and the new leader.
 */
const AFTER_QUICK_FAILOVER_MS = 300;
const POLL_MS = 100;

type Victims = Pick<FaultRecord, 'kind' | 'nodes' | 'reach'>;

/** Holds a fault beyond its planned end; returns what it measured. */
export type Hold = (
  context: FaultContext,
  effects: readonly Effect[],
  plannedMs?: number,
) => Promise<Measured>;

/**
 * Makes faults last long enough for a failover. A fault that disables the leader is held until another node leads. In a
 * system without `status`, it is held until another node accepts writes. Once a kind of fault has caused a failover,
 * later faults of that kind are held only as long as a quick failover takes. If no new leader appears in time, later
 * faults end as planned.
 */
export class FailoverWatch {
  readonly #run: Pick<NemesisContext, 'environment' | 'recorder' | 'leader' | 'writers'>;
  readonly #seen = new Set<string>();
  #hasTimedOut = false;
  /**
   * Set once a fault was held for the maximum time while two nodes claimed to lead. One such fault is enough to see
   * what a deposed leader answers.
   */
  #hasSeenTwoLeaders = false;

  constructor(run: Pick<NemesisContext, 'environment' | 'recorder' | 'leader' | 'writers'>) {
    this.#run = run;
  }

  /** Called just before a fault begins. Returns undefined if the fault is not expected to cause a failover. */
  expect({ kind, nodes, reach }: Victims): Hold | undefined {
    const { environment, recorder, leader } = this.#run;
    const { leadership = 'elected', electionTimeoutMs } = environment.system;
    const mayFailOver =
      leadership !== 'fixed' &&
      nodes.some((node) => {
        const peers = peersOf(environment, node);
        return 2 * peers.filter((peer) => nodes.includes(peer)).length <= peers.length;
      });
    if (!mayFailOver) return undefined;
    // One slow answer to `status` leaves the leader unknown, although the victim may still be the leader.
    const known = leader();
    const hitsLeader = reach === 'leader' || nodes.includes(known ?? '');
    if (leadership === 'elected' && !hitsLeader && known !== undefined) return undefined;
    const begin = recorder.now();
    const elapsedMs = (): number => (recorder.now() - begin) / 1e6;
    const quickMs = QUICK_TIMEOUTS * Math.max(1000, electionTimeoutMs);
    const isKnown = this.#seen.has(kind);
    const patienceMs = isKnown
      ? quickMs
      : Math.min(PATIENCE[leadership] * electionTimeoutMs, PATIENCE.mostMs);
    return async (context, effects, plannedMs = Infinity): Promise<Measured> => {
      if (!removesNodes(effects) || (isKnown && elapsedMs() >= quickMs)) return {};
      // Ignore the writes of the first second, because a write that began at the same time as the fault may still have
      // succeeded.
      const isReplaced = (): Promise<boolean> => this.#isReplaced(nodes, begin + 1e9);
      const wasOver = await isReplaced();
      for (let isDone = wasOver; !isDone; isDone = await isReplaced()) {
        const isLate = context.signal.aborted || elapsedMs() >= patienceMs;
        this.#hasTimedOut ||= isLate && !isKnown;
        if (isLate || (this.#hasTimedOut && elapsedMs() >= quickMs)) return {};
        await context.wait(POLL_MS);
      }
      const failoverMs = Math.round(elapsedMs());
      const wasQuick = wasOver || failoverMs < quickMs;
      const hasLostLeader = leadership === 'elected' && hitsLeader;
      if (hasLostLeader || (leadership === 'none' && !wasQuick)) this.#seen.add(kind);
      if (!wasQuick) await context.wait(AFTER_FAILOVER_MS);
      else if (leadership === 'elected' && effects.includes('isolates') && !isKnown)
        await this.#awaitOneLeader(context, Math.min(TWO_LEADERS.lengths * plannedMs, TWO_LEADERS.mostMs));
      if (hasLostLeader && context.run !== undefined)
        await awaitWrite(context.run, isKnown ? quickMs : FIRST_WRITE_MS);
      if (wasQuick && elapsedMs() < quickMs) await context.wait(AFTER_QUICK_FAILOVER_MS);
      return hasLostLeader && !wasQuick ? { failoverMs } : {};
    };
  }

  async #awaitOneLeader(context: FaultContext, withinMs: number): Promise<void> {
    const { environment, recorder } = this.#run;
    const end = recorder.now() + withinMs * 1e6;
    while (
      !this.#hasSeenTwoLeaders &&
      !context.signal.aborted &&
      (await pollRoles(environment)).leaders.length > 1
    ) {
      await context.wait(POLL_MS);
      this.#hasSeenTwoLeaders = recorder.now() >= end;
    }
  }

  async #isReplaced(victims: readonly string[], since: number): Promise<boolean> {
    const { environment, writers } = this.#run;
    const nodes =
      environment.system.leadership === 'none' ? writers?.(since) : (await pollRoles(environment)).leaders;
    return nodes === undefined || nodes.some((node) => !victims.includes(node));
  }
}
