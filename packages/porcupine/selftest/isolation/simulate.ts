import type { Rng } from '../../src/rng.test.support.ts';
import { Database } from './database.ts';
import type { DatabaseOptions } from './database.ts';
import type { Recorded, RecordedStep } from './recorded.ts';
import { Workload } from './workload.ts';
import type { WorkloadOptions } from './workload.ts';

export interface Simulation extends DatabaseOptions, WorkloadOptions {
  /** The number of transactions before the final reads. */
  readonly transactions: number;
  readonly sessions: number;
  /** How many transactions the database executes at a time; the others wait. */
  readonly overlap: number;
  /** How likely it is that a client does not learn the outcome. */
  readonly timeouts: number;
  readonly hasFinalReads: boolean;
}

interface Session {
  process: number;
  /** The commit of the session's last `ok` transaction, or 0. */
  previous: number;
  open?: { readonly transaction: Recorded; readonly timesOut: boolean; hasBegun: boolean } | undefined;
}

/** An invocation or a completion. */
export interface SimulatedEvent {
  readonly type: 'invoke' | Recorded['outcome'];
  readonly transaction: Recorded;
}

/** Runs clients against a simulated database, and yields the events that they record. */
export function* simulate(simulation: Simulation, rng: Rng): Generator<SimulatedEvent, void> {
  const database = new Database(simulation, rng);
  const workload = new Workload(simulation, rng);
  const answers = new WeakMap<Recorded, 'ok' | 'fail'>();
  const sessions = Array.from({ length: simulation.sessions }, (_, process): Session => ({
    process,
    previous: 0,
  }));
  let processes = sessions.length;
  let index = 0;

  function* run(
    count: number,
    next: () => RecordedStep[],
    isFinal: boolean,
  ): Generator<SimulatedEvent, void> {
    for (let invoked = 0, open = 0; invoked < count || open + database.running.length > 0;) {
      if (database.running.length > 0 && rng.chance(0.6)) {
        const running = rng.pick(database.running);
        const answer = database.advance(running);
        if (answer !== undefined) answers.set(running.transaction, answer);
        continue;
      }
      const session = rng.pick(sessions);
      if (session.open === undefined) {
        if (invoked === count) continue;
        const { process } = session;
        const transaction: Recorded = {
          process,
          outcome: 'info',
          call: index++,
          return: Infinity,
          steps: next(),
        };
        session.open = {
          transaction,
          timesOut: !isFinal && rng.chance(simulation.timeouts),
          hasBegun: false,
        };
        invoked += 1;
        open += 1;
        yield { type: 'invoke', transaction };
        continue;
      }
      const { transaction, timesOut, hasBegun } = session.open;
      // A transaction that times out may never have begun, or may commit after its client has moved on.
      const outcome = timesOut ? (rng.chance(0.4) ? 'info' : undefined) : answers.get(transaction);
      if (outcome === undefined) {
        if (hasBegun || database.running.length >= simulation.overlap) continue;
        database.begin(transaction, session.previous, isFinal ? 0 : simulation.lag);
        session.open.hasBegun = true;
        continue;
      }
      session.open = undefined;
      open -= 1;
      if (outcome === 'ok') session.previous = transaction.commit!;
      if (outcome === 'info' && rng.chance(0.6)) {
        Object.assign(session, { process: processes++, previous: 0 });
        if (rng.chance(0.3)) continue;
      }
      Object.assign(transaction, { outcome, return: index++ });
      yield { type: outcome, transaction };
    }
  }

  yield* run(simulation.transactions, () => workload.next(), false);
  const reads = simulation.hasFinalReads ? workload.finalReads() : [];
  yield* run(reads.length, () => reads.pop()!, true);
}

/** The transactions of a whole simulation, in the order of their invocations. */
export function simulateAll(simulation: Simulation, rng: Rng): Recorded[] {
  return [...simulate(simulation, rng)]
    .filter(({ type }) => type === 'invoke')
    .map(({ transaction }) => transaction);
}
