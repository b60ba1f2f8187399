import type { Rng } from '../../src/rng.test.support.ts';
import type { Recorded, RecordedStep } from './recorded.ts';
import type { Simulation } from './simulate.ts';
import { Workload } from './workload.ts';
import type { WorkloadOptions } from './workload.ts';

type Shape = WorkloadOptions &
  Pick<Simulation, 'model' | 'transactions' | 'sessions' | 'timeouts' | 'hasFinalReads'>;

/**
 * Random transactions that come from no database: each key has a version order, and a read may return any of its
 * versions. Every single read looks right, so the only anomalies in such a history are cycles.
 */
export function randomTransactions(shape: Shape, rng: Rng): Recorded[] {
  const workload = new Workload(shape, rng);
  const free = Array.from({ length: shape.sessions }, () => 0);
  const transactions = Array.from({ length: shape.transactions }, (): Recorded => {
    const process = rng.below(shape.sessions);
    const call = free[process]! + rng.next();
    const end = (free[process] = call + 2 * rng.next());
    const outcome = rng.chance(shape.timeouts) ? 'info' : rng.chance(0.05) ? 'fail' : 'ok';
    return { process, outcome, call, return: end, steps: workload.next() };
  });
  const committed = transactions.filter(
    ({ outcome }) => outcome === 'ok' || (outcome === 'info' && rng.chance(0.7)),
  );
  const commitOrder = rng.chance(0.5) ? shuffled(committed, rng) : committed.sort((a, b) => a.call - b.call);
  for (const [commit, transaction] of commitOrder.entries()) transaction.commit = commit;
  const [final = []] = shape.hasFinalReads ? workload.finalReads() : [];
  for (let key = 0; key < shape.keys; key++) {
    const order = rng.chance(0.15) ? shuffled(commitOrder, rng) : commitOrder;
    const stateAfter = fillReads(shape, key, order, rng);
    if (shape.hasFinalReads) final[key]!.values = stateAfter;
  }
  if (shape.hasFinalReads) {
    const call = Math.max(...free) + 1;
    const process = rng.below(shape.sessions + 1);
    transactions.push({
      process,
      outcome: 'ok',
      call,
      return: call + 1,
      steps: final,
      commit: commitOrder.length,
    });
  }
  return transactions;
}

/** Answers the reads of a key whose writers commit in this order, and returns its final state. */
function fillReads({ model }: Shape, key: number, order: readonly Recorded[], rng: Rng): number[] {
  const isList = model === 'list-append';
  const stepsOf = ({ steps }: Recorded): RecordedStep[] => steps.filter((step) => step.key === key);
  const apply = (state: number[], { isWrite, values }: RecordedStep): number[] =>
    isWrite ? [...(isList ? state : []), ...values] : state;
  const states: number[][] = [[]];
  for (const transaction of order) states.push(stepsOf(transaction).reduce(apply, states.at(-1)!));
  for (const [at, transaction] of order.entries()) {
    const steps = stepsOf(transaction);
    const writes = steps.some(({ isWrite }) => isWrite);
    const anyState = (): number[] => states[rng.below(writes || rng.chance(0.7) ? at + 1 : states.length)]!;
    let found = rng.chance(writes ? 0.7 : 0.3) ? states[at]! : anyState();
    let own: number[] | undefined;
    for (const step of steps) {
      if (step.isWrite) own = apply(own ?? states[at]!, step);
      else step.values = [...(own ?? found)];
      if (rng.chance(0.1)) found = anyState();
    }
  }
  return states.at(-1)!;
}

function shuffled<T>(items: readonly T[], rng: Rng): T[] {
  const rest = [...items];
  return items.flatMap(() => rest.splice(rng.below(rest.length), 1));
}
