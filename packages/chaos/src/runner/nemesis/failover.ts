import { pollRoles } from '../environment/role-poller.ts';
import { removesNodes, type Effect } from '../history/effects.ts';
import type { FaultRecord } from '../history/event.ts';
import { awaitWrite } from './await-write.ts';
import type { FaultContext } from './fault.ts';
import type { Measured } from './injection.ts';
import type { NemesisContext } from './nemesis.ts';
import { peersOf } from './nodes.ts';

/** A fault is held for at most so many election timeouts of the system; fewer if it is not known to have elections. */
const PATIENCE = { elected: 35, none: 20, mostMs: 60_000 };
/** The new leader needs time to take writes that conflict with those of the old one. */
const AFTER_FAILOVER_MS = 2000;
/** The clients of a deposed leader mostly wait for their writes, so their stale reads are few. */
const TWO_LEADERS_MS = 12_000;
/**
 * How long a new leader, and the drivers that must find it, get for their first write. Until then it may still fetch what only the
 * old one has, as MongoDB's does, and a heal would let it.
 */
const FIRST_WRITE_MS = 8000;
const POLL_MS = 250;

type Victims = Pick<FaultRecord, 'kind' | 'nodes' | 'reach'>;

/** Holds a fault beyond its planned end; returns what it measured. */
export type Hold = (context: FaultContext, effects: readonly Effect[]) => Promise<Measured>;

/**
 * Makes faults last long enough for a failover. A fault that has taken the leader away is held until another node leads
 * or, in a system without `status`, until another node takes writes. Each kind is held until that was seen once, and
 * if no new leader appears in time, later faults end as planned.
 */
export class FailoverWatch {
  readonly #run: Pick<NemesisContext, 'environment' | 'recorder' | 'leader' | 'writers'>;
  readonly #seen = new Set<string>();
  #hasTimedOut = false;
  /** Once is enough to see what a deposed leader answers. */
  #hasSeenTwoLeaders = false;

  constructor(run: Pick<NemesisContext, 'environment' | 'recorder' | 'leader' | 'writers'>) {
    this.#run = run;
  }

  /** Called just before a fault begins. Undefined if no failover is to be expected of it. */
  expect({ kind, nodes, reach }: Victims): Hold | undefined {
    const { environment, recorder, leader } = this.#run;
    const { leadership = 'elected', electionTimeoutMs } = environment.system;
    const mayFailOver =
      leadership !== 'fixed' &&
      nodes.some((node) => {
        const peers = peersOf(environment, node);
        return 2 * peers.filter((peer) => nodes.includes(peer)).length <= peers.length;
      });
    if (!mayFailOver || this.#seen.has(kind)) return undefined;
    // One slow answer to `status` leaves the leader unknown, and the victim may then be the leader all the same.
    const known = leader();
    const hitsLeader = reach === 'leader' || nodes.includes(known ?? '');
    if (leadership === 'elected' && !hitsLeader && known !== undefined) return undefined;
    const begin = recorder.now();
    const elapsedMs = (): number => (recorder.now() - begin) / 1e6;
    const patienceMs = Math.min(PATIENCE[leadership] * electionTimeoutMs, PATIENCE.mostMs);
    return async (context, effects): Promise<Measured> => {
      if (!removesNodes(effects)) return {};
      // A write that began as the fault did may still have got through.
      const isReplaced = (): Promise<boolean> => this.#isReplaced(nodes, begin + 1e9);
      const wasQuick = await isReplaced();
      for (let isDone = wasQuick; !isDone; isDone = await isReplaced()) {
        this.#hasTimedOut ||= context.signal.aborted || elapsedMs() >= patienceMs;
        if (this.#hasTimedOut) return {};
        await context.wait(POLL_MS);
      }
      const failoverMs = Math.round(elapsedMs());
      const hasLostLeader = leadership === 'elected' && hitsLeader;
      if (hasLostLeader || (leadership === 'none' && !wasQuick)) this.#seen.add(kind);
      if (!wasQuick) await context.wait(AFTER_FAILOVER_MS);
      else if (leadership === 'elected' && effects.includes('isolates')) await this.#awaitOneLeader(context);
      if (hasLostLeader && context.run !== undefined) await awaitWrite(context.run, FIRST_WRITE_MS);
      return hasLostLeader && !wasQuick ? { failoverMs } : {};
    };
  }

  async #awaitOneLeader(context: FaultContext): Promise<void> {
    const { environment, recorder } = this.#run;
    const end = recorder.now() + TWO_LEADERS_MS * 1e6;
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
