import { createHash } from 'node:crypto';

import {
  CLUSTER_EXERCISED,
  whyInconclusive,
  zeroCounts,
  type Counts,
} from '../../simulator/engine/exercised.ts';
import type { Violation } from '../../simulator/engine/plan.ts';
import type { Exercised, RunResult } from './plan.ts';

/** A run that violated a property. */
export interface Failure {
  readonly seed: number;
  readonly violation: Violation;
  readonly result: RunResult;
}

/** A seed, and why it crashed or was inconclusive. */
export interface SeedNote {
  readonly seed: number;
  readonly reason: string;
}

/** Labels of the coverage counters, in the order of the report. */
export const EXERCISED: Readonly<Record<keyof Exercised, string>> = {
  ...CLUSTER_EXERCISED,
  keysOperations: 'operations on ordered keys',
  transactions: 'transactions checked for isolation',
  leaseEnds: 'leases that ended with their keys',
  etcdOperations: "operations through etcd's API",
  rebuilds: 'clusters restored or recovered',
  losses: 'lost leases and locks',
  quietMinutes: 'minutes without a write',
  slowTransfers: 'long values over slow links',
  abandonedWaits: 'abandoned waits for a lock',
  quietPhases: 'quiet phases checked for timeliness',
};

export const EXERCISED_NAMES = Object.keys(EXERCISED) as readonly (keyof Exercised)[];

export function nothingExercised(): Counts<Exercised> {
  return zeroCounts(EXERCISED);
}

/** Aggregates the results of many runs. */
export class Tally {
  readonly failures: Failure[] = [];
  readonly unknown: SeedNote[] = [];
  readonly crashed: SeedNote[] = [];
  readonly exercised = nothingExercised();
  /** In how many runs each counter was above zero. */
  readonly runsWith = { ...this.exercised };
  /** In how many runs each fault struck in each phase of the protocol. */
  readonly met = new Map<string, number>();
  valid = 0;
  /**
   * Runs with an unknown verdict that did exercise something: the checker could not decide their histories.
   */
  undecided = 0;
  steps = 0;
  virtualMs = 0;
  readonly #traces = new Map<number, string>();

  get done(): number {
    return this.valid + this.unknown.length + this.failures.length + this.crashed.length;
  }

  add(seed: number, result: RunResult): void {
    this.#traces.set(seed, result.traceHash);
    this.steps += result.steps;
    this.virtualMs += result.virtualMs;
    for (const name of EXERCISED_NAMES) {
      this.exercised[name] += result.exercised[name] ?? 0;
      if ((result.exercised[name] ?? 0) > 0) this.runsWith[name]++;
    }
    for (const pair of result.met) this.met.set(pair, (this.met.get(pair) ?? 0) + 1);
    const { verdict, violation, reason } = result;
    if (violation !== null) this.failures.push({ seed, violation, result });
    else if (verdict === 'valid') this.valid++;
    else {
      this.unknown.push({ seed, reason: reason ?? 'no reason was given' });
      if (whyInconclusive(result.exercised) === null) this.undecided++;
    }
  }

  crash(seed: number, reason: string): void {
    this.crashed.push({ seed, reason });
  }

  /** A digest of all traces, in seed order. The same runs give the same digest on any machine and at any time. */
  get digest(): string {
    const hash = createHash('sha256');
    const traces = [...this.#traces].sort(([one], [other]) => one - other);
    for (const [seed, trace] of traces) hash.update(`${seed} ${trace}\n`);
    return hash.digest('hex');
  }

  /** Sorts the lists by seed. Runs finish in any order, and the report must not depend on that order. */
  sort(): void {
    for (const list of [this.failures, this.unknown, this.crashed]) list.sort((a, b) => a.seed - b.seed);
  }
}
