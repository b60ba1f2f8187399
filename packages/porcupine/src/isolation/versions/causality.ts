import { findComponents } from '../graph/components.ts';
import { GraphBuilder } from '../graph/graph.ts';
import type { Graph } from '../graph/graph.ts';
import { ALL_EDGES } from '../graph/labels.ts';
import { groupBy, itemsOf } from '../groups.ts';
import { NONE, Outcome } from '../transaction-table.ts';
import type { Analysis } from './analysis.ts';
import { Reason } from './version-order.ts';
import { MAX_MISSED, requireVisible } from './visibility.ts';
import type { MissedWrite } from './visibility.ts';

/**
 * The work budget of the check: a base amount, plus an amount for each step of the history. It is enough for several
 * hundred sessions that last for the whole history.
 */
const BASE_BUDGET = 20_000_000;
const BUDGET_PER_STEP = 500;
/** The work that is charged for recording a fact, which also takes memory. */
const COST_OF_FACT = 100;

/**
 * Checks causal consistency. If a path of `wr` and session edges leads from a writer to a transaction, that transaction
 * must see the writer's writes.
 *
 * @param isMember for each row, whether the transaction can be on such a path.
 */
export function findCausalViolations(
  analysis: Analysis,
  isMember: Uint8Array,
): { readonly missed: MissedWrite[]; readonly isComplete: boolean } {
  const check = new CausalCheck(analysis, isMember);
  return { missed: check.missed, isComplete: check.run() };
}

/**
 * Computes vector clocks one component at a time, so that the memory does not grow with the number of sessions.
 * A _place_ is a position in a topological order of the reads and sessions.
 */
class CausalCheck {
  readonly missed: MissedWrite[] = [];
  readonly #analysis: Analysis;
  readonly #predecessors: Graph;
  readonly #rowAt: Int32Array;
  readonly #placeOf: Int32Array;
  /** By key: the last place that reads it. */
  readonly #lastRead: Int32Array;
  /**
   * For each row, the place of the last transaction in the current session that causally precedes this row, or is this
   * row.
   */
  readonly #clock: Int32Array;
  /**
   * `#latest` holds, for each key, the access that is the session's latest write so far. `#before` holds, for each such
   * access, the session's previous write to the key.
   */
  readonly #latest: Int32Array;
  readonly #before: Int32Array;
  /**
   * The session of each row. A transaction that is not `ok` does not precede the later transactions of its process, so
   * it gets a session of its own.
   */
  readonly #session: Int32Array;
  #budget: number;

  constructor(analysis: Analysis, isMember: Uint8Array) {
    const { table, accesses } = analysis;
    this.#analysis = analysis;
    this.#predecessors = predecessorsOf(analysis, isMember);
    const component = findComponents(this.#predecessors, ALL_EDGES);
    this.#rowAt = groupBy(
      component.map((number, row) => (isMember[row] === 1 ? number : NONE)),
      table.length,
    ).items;
    this.#placeOf = new Int32Array(table.length).fill(NONE);
    this.#lastRead = new Int32Array(table.keys.length).fill(NONE);
    this.#rowAt.forEach((row, place) => {
      this.#placeOf[row] = place;
      for (let access = accesses.first[row]!; access < accesses.first[row + 1]!; access++)
        if (accesses.read[access] !== NONE) this.#lastRead[accesses.key[access]!] = place;
    });
    this.#clock = new Int32Array(table.length);
    this.#latest = new Int32Array(table.keys.length).fill(NONE);
    this.#before = new Int32Array(accesses.length);
    this.#session = table.session
      .view()
      .map((session, row) =>
        session !== NONE && table.outcome.data[row] === Outcome.ok ? session : table.processes.length + row,
      );
    this.#budget = BASE_BUDGET + BUDGET_PER_STEP * table.row.length;
  }

  /** @returns whether the budget was enough. */
  run(): boolean {
    const { table } = this.#analysis;
    const count = table.processes.length + table.length;
    const sessions = groupBy(
      this.#rowAt.map((row) => this.#session[row]!),
      count,
    );
    for (let session = 0; session < count && this.missed.length < MAX_MISSED; session++) {
      if (sessions.start[session] === sessions.start[session + 1]) continue;
      const places = itemsOf(sessions, session);
      const [start, end] = [places[0]!, this.#lastReadOfWrites(places)];
      for (let place = start; place <= end; place++) {
        if (this.#budget < 0) return false;
        this.#visit(place, session, start);
      }
    }
    return true;
  }

  #lastReadOfWrites(places: Int32Array): number {
    const { accesses } = this.#analysis;
    let end = NONE;
    for (const place of places) {
      const row = this.#rowAt[place]!;
      for (let access = accesses.first[row]!; access < accesses.first[row + 1]!; access++)
        if (accesses.write[access] !== NONE) end = Math.max(end, this.#lastRead[accesses.key[access]!]!);
    }
    return end;
  }

  #visit(place: number, session: number, start: number): void {
    const { accesses } = this.#analysis;
    const { first, target } = this.#predecessors;
    const row = this.#rowAt[place]!;
    let clock = NONE;
    for (let edge = first[row]!; edge < first[row + 1]!; edge++)
      clock = Math.max(clock, this.#clockOf(target[edge]!, start, place));
    const isOwn = this.#session[row] === session;
    this.#clock[row] = isOwn ? place : clock;
    this.#budget -= 1 + accesses.countOf(row);
    for (let access = accesses.first[row]!; access < accesses.first[row + 1]!; access++) {
      const key = accesses.key[access]!;
      let latest = this.#latest[key]!;
      if (latest !== NONE && this.#session[accesses.row[latest]!] !== session) latest = NONE;
      if (latest !== NONE && accesses.read[access] !== NONE) this.#checkRead(access, latest, clock, start);
      if (!isOwn || accesses.write[access] === NONE) continue;
      this.#before[access] = latest;
      this.#latest[key] = access;
    }
  }

  /**
   * Returns the clock of a row, or NONE if the pass for the current session has not visited the row. The stored clock
   * of such a row is left over from another session.
   */
  #clockOf(row: number, start: number, end: number): number {
    const place = this.#placeOf[row]!;
    return place >= start && place < end ? this.#clock[row]! : NONE;
  }

  #checkRead(access: number, latest: number, clock: number, start: number): void {
    const { accesses, writes, lists } = this.#analysis;
    let visible = latest;
    for (; visible !== NONE && this.#placeOf[accesses.row[visible]!]! > clock; this.#budget--)
      visible = this.#before[visible]!;
    if (visible === NONE) return;
    const writer = writes.writerOf(accesses.read[access]!);
    const place = this.#placeOf[accesses.row[access]!]!;
    // If the visible write precedes the writer of the version that was read, the graph already has a path between the
    // two.
    if (writer !== NONE && this.#clockOf(writer, start, place) >= this.#placeOf[accesses.row[visible]!]!)
      return;
    if (lists === undefined) this.#budget -= COST_OF_FACT;
    requireVisible(this.#analysis, access, accesses.write[visible]!, Reason.readCausallyAfter, this.missed);
  }
}

/**
 * Calls `visit` with the previous transaction in this transaction's session, and with each transaction that this one
 * read from.
 */
export function forEachPredecessor(
  { accesses, writes, precedence }: Analysis,
  row: number,
  visit: (predecessor: number, version: number) => void,
): void {
  for (let access = accesses.first[row]!; access < accesses.first[row + 1]!; access++) {
    const version = accesses.read[access]!;
    if (version !== NONE && !writes.isInitial(version)) visit(writes.writerOf(version), version);
  }
  if (precedence.inSession[row] !== NONE) visit(precedence.inSession[row]!, NONE);
}

function predecessorsOf(analysis: Analysis, isMember: Uint8Array): Graph {
  const builder = new GraphBuilder(isMember.length);
  for (let row = 0; row < isMember.length; row++) {
    if (isMember[row] === 0) continue;
    forEachPredecessor(analysis, row, (predecessor) => {
      if (isMember[predecessor] === 1) builder.add(row, predecessor, 0, NONE);
    });
  }
  return builder.build(isMember.length);
}
