import { Base, Order } from '../../src/isolation/levels.ts';
import type { Level } from '../../src/isolation/levels.ts';
import type { TransactionModel } from '../../src/isolation/transaction.ts';
import type { Rng } from '../../src/rng.test.support.ts';
import type { Recorded, RecordedStep } from './recorded.ts';

/** The probability of each fault for one transaction. A database without faults satisfies its isolation level. */
export interface Faults {
  /** The transaction commits despite a conflict. */
  readonly unchecked?: number;
  /** The transaction's snapshot ignores its session and real time. */
  readonly stale?: number;
  /** One of the transaction's writes is dropped at the commit. */
  readonly lost?: number;
  /** The transaction commits, but is reported to have failed. */
  readonly misreported?: number;
}

export interface DatabaseOptions {
  readonly model: TransactionModel;
  readonly level: Level;
  /** How many of the latest commits a read may miss, as far as the level allows. */
  readonly lag: number;
  readonly faults: Faults;
}

/** The state of a key after a commit. It consists of the first `end` values that were written to the key. */
interface Version {
  readonly commit: number;
  readonly end: number;
}

interface Key {
  readonly values: number[];
  readonly versions: Version[];
}

/** The commits that a read sees: those up to `latest` that are not hidden. */
interface Snapshot {
  readonly latest: number;
  readonly hidden: readonly number[];
}

/** A transaction inside the database. */
export interface Running {
  readonly transaction: Recorded;
  /** The number of the transaction's steps that are done. */
  done: number;
  readonly snapshot: Snapshot;
  /** The commits that the transaction read from, and the last commit of its session. */
  readonly dependencies: number[];
  /** The transaction may commit only while these versions are still the latest. */
  readonly expected: { readonly key: Key; readonly version: Version }[];
  readonly lag: number;
}

/** A multi-version database at one isolation level. It buffers writes, and looks for conflicts at the commit. */
export class Database {
  readonly running: Running[] = [];
  readonly #options: DatabaseOptions;
  readonly #rng: Rng;
  readonly #keys: Key[] = [];
  readonly #recent: { readonly commit: number; readonly dependencies: readonly number[] }[] = [];
  #commits = 0;

  constructor(options: DatabaseOptions, rng: Rng) {
    this.#options = options;
    this.#rng = rng;
  }

  /** @param previous the commit of the last `ok` transaction of the session, or 0. */
  begin(transaction: Recorded, previous: number, lag = this.#options.lag): void {
    const snapshot = this.#snapshot(previous, lag);
    this.running.push({ transaction, done: 0, snapshot, dependencies: [previous], expected: [], lag });
  }

  /** Executes the next step, or ends the transaction and returns the answer. */
  advance(running: Running): 'ok' | 'fail' | undefined {
    const step = running.transaction.steps[running.done];
    if (step === undefined) {
      this.running.splice(this.running.indexOf(running), 1);
      return this.#commit(running);
    }
    if (!step.isWrite) this.#read(running, step);
    running.done += 1;
    return undefined;
  }

  #snapshot(previous: number, lag: number): Snapshot {
    const { base, order } = this.#options.level;
    const isPrefix = base >= Base.snapshotIsolation;
    const isStale = this.#has('stale');
    const hidden: number[] = [];
    const current = { latest: this.#commits, hidden: [] };
    if (lag === 0 || (isPrefix && order === Order.realtime && !isStale)) return current;
    for (const { commit, dependencies } of this.#recent) {
      const mustHide = isPrefix
        ? hidden.length > 0
        : base === Base.causal && dependencies.some((other) => hidden.includes(other));
      if (mustHide || this.#rng.chance(0.35)) hidden.push(commit);
    }
    const seesSession = base >= Base.causal && order !== Order.none && !isStale;
    return seesSession && hidden.includes(previous) ? current : { latest: this.#commits, hidden };
  }

  #read(running: Running, step: RecordedStep): void {
    const { model, level } = this.#options;
    const isList = model === 'list-append';
    const key = this.#key(step.key);
    const snapshot = level.base >= Base.readAtomic ? running.snapshot : this.#snapshot(0, running.lag);
    const version = visible(key, snapshot);
    const isDirty = level.base === Base.readUncommitted && pending(running, step.key).length === 0;
    const writer = isDirty ? this.#rng.pick(this.running) : running;
    const uncommitted = pending(writer, step.key);
    // If uncommitted appends were read on top of a version, their writer must commit on top of that same version.
    if (isList && uncommitted.length > 0) writer.expected.push({ key, version });
    if (isList || uncommitted.length === 0) running.dependencies.push(version.commit);
    const values = [...key.values.slice(0, version.end), ...uncommitted];
    step.values = isList ? values : values.slice(-1);
  }

  #commit(running: Running): 'ok' | 'fail' {
    if (this.#hasConflict(running) && !this.#has('unchecked')) return 'fail';
    const commit = ++this.#commits;
    for (const step of running.transaction.steps) {
      if (!step.isWrite || this.#has('lost')) continue;
      const { values, versions } = this.#key(step.key);
      if (versions.at(-1)?.commit === commit) versions.pop();
      versions.push({ commit, end: values.push(...step.values) });
    }
    running.transaction.commit = commit;
    this.#recent.push({ commit, dependencies: running.dependencies });
    if (this.#recent.length > this.#options.lag) this.#recent.shift();
    return this.#has('misreported') ? 'fail' : 'ok';
  }

  #hasConflict({ transaction: { steps }, snapshot, expected }: Running): boolean {
    const { base } = this.#options.level;
    if (expected.some(({ key, version }) => key.versions.at(-1) !== version)) return true;
    // A transaction that only reads takes effect at its snapshot.
    if (base < Base.snapshotIsolation || !steps.some(({ isWrite }) => isWrite)) return false;
    return steps.some((step) => {
      const key = this.#key(step.key);
      const matters = step.isWrite || base > Base.snapshotIsolation;
      return matters && visible(key, snapshot) !== key.versions.at(-1);
    });
  }

  #key(name: number): Key {
    return (this.#keys[name] ??= { values: [], versions: [{ commit: 0, end: 0 }] });
  }

  #has(fault: keyof Faults): boolean {
    const probability = this.#options.faults[fault];
    return probability !== undefined && this.#rng.chance(probability);
  }
}

function visible({ versions }: Key, { latest, hidden }: Snapshot): Version {
  return versions.findLast(({ commit }) => commit <= latest && !hidden.includes(commit))!;
}

/** The values that the transaction has written to the key so far. */
function pending({ transaction, done }: Running, key: number): number[] {
  const values: number[] = [];
  for (const [at, step] of transaction.steps.entries())
    if (at < done && step.isWrite && step.key === key) values.push(...step.values);
  return values;
}
