import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { onTestFinished } from 'vitest';

import { pauseFor } from '../../../util/pause-for.ts';
import type { Client } from '../../clients/connection.ts';
import type { Json, Operation, Outcome } from '../../history/operation.ts';
import type { Nemesis } from '../../nemesis/interface/nemesis.ts';
import { executeExperiment, type RunOutcome } from '../run-experiment.ts';
import type { Experiment } from '../setup/experiment.ts';
import { FakeCluster } from './fake-system.test.support.ts';

type Transfer = Record<'from' | 'to' | 'amount', number>;

/** The data of every built-in workload but `kv`, in memory. */
export class MemoryStore {
  readonly #workload: string;
  lists = new Map<Json, Json[]>();
  cells = new Map<Json, Json>();
  balances: Record<string, number> = {};
  ids = 0;
  /** How many operations it has performed. */
  count = 0;

  constructor(workload: string) {
    this.#workload = workload;
  }

  apply({ f, key = '', value = null }: Operation): Outcome {
    this.count++;
    if (f === 'transfer' && (this.balances[(value as Transfer).from] ?? 0) < (value as Transfer).amount)
      return { type: 'fail' };
    return { type: 'ok', value: this.#result(f, key, value) };
  }

  /**
   * Loses all data, as a server without persistence does in a restart. The bank's accounts return to their initial
   * balances.
   */
  forget(): void {
    this.lists.clear();
    this.cells.clear();
    this.ids = 0;
    for (const account of Object.keys(this.balances)) this.balances[account] = 100;
  }

  #result(f: string, key: Json, value: Json): Json {
    const list = this.lists.get(key) ?? [];
    const cell = this.cells.get(key) ?? null;
    this.lists.set(key, list);
    if (f === 'txn')
      return (value as [string, Json, Json][]).map(([g, at, argument]) => {
        const result = this.#result(g === 'r' ? 'read' : g, at, argument);
        return [g, at, g === 'r' ? result : argument];
      });
    if (['add', 'append', 'enqueue'].includes(f)) return list.push(value);
    if (f === 'dequeue') return list.shift() ?? null;
    if (f === 'generate') return ++this.ids;
    if (f === 'w' || f === 'write') return this.cells.set(key, value).size;
    if (f === 'cas')
      return cell === (value as Json[])[0] && this.cells.set(key, (value as Json[])[1] ?? null).size > 0;
    if (f === 'acquire') return cell === null && this.cells.set(key, value).size > 0;
    if (f === 'release') return cell === value && this.cells.delete(key);
    if (f === 'init') return (this.balances = { ...(value as Record<string, number>) });
    if (f === 'transfer') return this.#transfer(value as Transfer);
    if (this.#workload === 'bank') return { ...this.balances };
    if (this.#workload.endsWith('register')) return cell;
    return this.#workload === 'counter' ? list.length : [...list];
  }

  #transfer({ from, to, amount }: Transfer): null {
    this.balances[from] = (this.balances[from] ?? 0) - amount;
    this.balances[to] = (this.balances[to] ?? 0) + amount;
    return null;
  }
}

/** A client whose answers come from a function of its node and the operation. */
export function clientOf(answer: (node: string, operation: Operation) => Outcome): Client {
  return ({ id }) => ({ invoke: (operation) => answer(id, operation) });
}

/** One fault, which begins and ends once `operations` further operations have succeeded. `strike` is its effect. */
export function faultAfter(operations: number, strike: () => void = () => undefined): Nemesis {
  return {
    names: ['kill'],
    overtimeMs: 60_000,
    async run({ recorder, signal }) {
      let count = 0;
      recorder.subscribe(({ type }) => (count += type === 'ok' || type === 'fail' ? 1 : 0));
      const reach = async (least: number): Promise<void> => {
        while (count < least && !signal.aborted) await pauseFor(1, signal);
      };
      const fault = { id: 'f1', kind: 'kill', nodes: ['n1'], description: 'n1 killed', evidence: 'seen' };
      await reach(operations);
      recorder.startFault({ ...fault, status: 'installed' });
      await reach(count + operations / 4);
      strike();
      recorder.stopFault({ ...fault, status: 'installed' });
      await reach(count + operations / 2);
    },
  };
}

/** A short run on three nodes in memory, with one fault. */
export async function runInMemory(
  fields: Partial<Experiment> & Pick<Experiment, 'workload'>,
  options: Partial<Parameters<typeof executeExperiment>[1]> = {},
): Promise<RunOutcome> {
  const [cluster, store] = await Promise.all([
    FakeCluster.create(),
    mkdtemp(join(tmpdir(), 'seaworthy-rules-')),
  ]);
  onTestFinished(async () => void (await Promise.all([cluster.remove(), rm(store, { recursive: true })])));
  const experiment: Experiment = {
    name: 'memory',
    nodes: ['n1', 'n2', 'n3'],
    makeEnvironment: () => Promise.resolve(cluster),
    nemesis: faultAfter(200),
    seed: 1,
    timeLimitSeconds: 0.05,
    quietMs: 20,
    concurrency: 9,
    ratePerSecond: 3000,
    minOperations: 1,
    hasRaftLogs: false,
    ...fields,
  };
  return await executeExperiment(experiment, { store, ...options });
}
