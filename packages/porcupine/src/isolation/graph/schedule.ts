import { Heap } from '../../fast/heap.ts';
import { Base } from '../levels.ts';
import type { Level } from '../levels.ts';
import { NONE } from '../transaction-table.ts';
import type { Analysis } from '../versions/analysis.ts';
import type { Graph } from './graph.ts';
import { EDGES_UP_TO_ORDER, Kind, kindOf, leavesBegin } from './labels.ts';
import type { EdgeFilter } from './labels.ts';

/**
 * The limit on how often events may wait for a key, as an average per transaction. Without a limit, scheduling could
 * take quadratic time.
 */
const WAITS_PER_TRANSACTION = 32;

/**
 * Tries to execute the committed transactions, at snapshot isolation or a stronger level, so that every read returns
 * what it returned in the history. Success proves the level. Failure proves nothing, because the scheduler never
 * backtracks on a choice between two writers.
 */
export function hasSchedule(analysis: Analysis, graph: Graph, level: Level): boolean {
  return new Scheduler(analysis, graph, level).run();
}

/**
 * Node `n` has two _events_: `2n` is its begin, and `2n + 1` is its commit. The scheduler always picks the lowest event
 * that is ready.
 */
class Scheduler {
  readonly #analysis: Analysis;
  readonly #graph: Graph;
  readonly #filter: EdgeFilter;
  /** Whether each transaction commits directly after it begins. */
  readonly #isSerial: boolean;
  /** For each event, the number of incoming edges from events that have not been scheduled yet. */
  readonly #inDegree: Int32Array;
  readonly #ready: Heap;
  readonly #readyExtraNodes: number[] = [];
  /** By version: how many of its readers have not begun. */
  readonly #unread: Int32Array;
  // These fields are indexed by key.
  readonly #current: Int32Array;
  readonly #isLocked: Uint8Array;
  readonly #waiting = new Map<number, number[]>();

  constructor(analysis: Analysis, graph: Graph, { base, order }: Level) {
    const { table, writes, readers } = analysis;
    [this.#analysis, this.#graph] = [analysis, graph];
    this.#filter = EDGES_UP_TO_ORDER[order];
    this.#isSerial = base > Base.snapshotIsolation;
    this.#inDegree = new Int32Array(2 * graph.size);
    for (let edge = 0; edge < graph.target.length; edge++)
      if (this.#filter[graph.label[edge]!] === 1) this.#inDegree[this.#endOf(edge)]!++;
    const priorities = new Float64Array(2 * table.length);
    for (let event = 0; event < priorities.length; event++) priorities[event] = event;
    this.#ready = new Heap(priorities);
    this.#unread = new Int32Array(writes.versions);
    for (let version = 0; version < writes.versions; version++)
      this.#unread[version] = readers.start[version + 1]! - readers.start[version]!;
    this.#current = Int32Array.from(table.keys, (_, key) => writes.initialOf(key));
    this.#isLocked = new Uint8Array(table.keys.length);
  }

  run(): boolean {
    const { table, writes } = this.#analysis;
    let uncommitted = 0;
    for (let node = 0; node < this.#graph.size; node++) {
      if (writes.isCommitted[node] === 0) continue;
      if (node < table.length) uncommitted++;
      this.#inDegree[2 * node + 1]!++;
      if (this.#inDegree[2 * node] === 0) this.#makeReady(2 * node);
    }
    for (let waits = WAITS_PER_TRANSACTION * table.length; waits >= 0;) {
      while (this.#readyExtraNodes.length > 0) this.#release(this.#readyExtraNodes.pop()!, true, true);
      if (this.#ready.size === 0) break;
      const event = this.#ready.pop();
      const row = event >> 1;
      const begins = event % 2 === 0;
      const commits = this.#isSerial || !begins;
      if (this.#mustWait(event, begins, commits)) {
        waits--;
        continue;
      }
      if (begins && !this.#begin(row)) return false;
      if (commits) {
        this.#commit(row);
        uncommitted--;
      } else if (--this.#inDegree[event + 1]! === 0) this.#makeReady(event + 1);
      this.#release(row, begins, commits);
    }
    return uncommitted === 0;
  }

  /**
   * A writer may begin only when no other writer of its keys is running. It may commit only when no other transaction
   * still needs the versions that it replaces.
   */
  #mustWait(event: number, begins: boolean, commits: boolean): boolean {
    const { accesses } = this.#analysis;
    for (let access = accesses.first[event >> 1]!; access < accesses.first[(event >> 1) + 1]!; access++) {
      if (accesses.write[access] === NONE) continue;
      const key = accesses.key[access]!;
      const current = this.#current[key]!;
      const ownReads = begins && accesses.read[access] === current ? 1 : 0;
      if ((begins && this.#isLocked[key] === 1) || (commits && this.#unread[current]! > ownReads)) {
        const waiting = this.#waiting.get(key);
        if (waiting === undefined) this.#waiting.set(key, [event]);
        else waiting.push(event);
        return true;
      }
    }
    return false;
  }

  /** @returns whether the transaction's snapshot contains the versions that the transaction read. */
  #begin(row: number): boolean {
    const { accesses } = this.#analysis;
    for (let access = accesses.first[row]!; access < accesses.first[row + 1]!; access++) {
      const key = accesses.key[access]!;
      const read = accesses.read[access]!;
      if (accesses.write[access] !== NONE) this.#isLocked[key] = 1;
      if (read === NONE) continue;
      if (read !== this.#current[key]) return false;
      if (--this.#unread[read]! <= 1) this.#wake(key);
    }
    return true;
  }

  #commit(row: number): void {
    const { accesses } = this.#analysis;
    for (let access = accesses.first[row]!; access < accesses.first[row + 1]!; access++) {
      if (accesses.write[access] === NONE) continue;
      const key = accesses.key[access]!;
      this.#current[key] = accesses.write[access]!;
      this.#isLocked[key] = 0;
      this.#wake(key);
    }
  }

  #wake(key: number): void {
    if (this.#waiting.size === 0) return;
    for (const event of this.#waiting.get(key) ?? []) this.#ready.push(event);
    this.#waiting.delete(key);
  }

  #release(node: number, fromBegin: boolean, fromCommit: boolean): void {
    const { first, label } = this.#graph;
    for (let edge = first[node]!; edge < first[node + 1]!; edge++) {
      if (this.#filter[label[edge]!] === 0 || !(leavesBegin(label[edge]!) ? fromBegin : fromCommit)) continue;
      const event = this.#endOf(edge);
      if (--this.#inDegree[event]! === 0) this.#makeReady(event);
    }
  }

  #makeReady(event: number): void {
    if (event >> 1 < this.#analysis.table.length) this.#ready.push(event);
    else this.#readyExtraNodes.push(event >> 1);
  }

  #endOf(edge: number): number {
    const { target, label } = this.#graph;
    return 2 * target[edge]! + (!this.#isSerial && kindOf(label[edge]!) === Kind.rw ? 1 : 0);
  }
}
