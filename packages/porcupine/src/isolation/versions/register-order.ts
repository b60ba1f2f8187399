import { groupBy, itemsOf } from '../groups.ts';
import { NONE, Outcome } from '../transaction-table.ts';
import type { Analysis } from './analysis.ts';
import { Reason } from './version-order.ts';

/**
 * The maximum number of concurrent versions of a key that are ordered before later versions. Without a limit, this
 * could take quadratic time.
 */
const MAX_FRONTIER = 64;

/**
 * Orders the versions of each register, as far as read-then-write transactions, sessions and real time determine the
 * order.
 */
export function orderRegisters(analysis: Analysis): void {
  const { accesses, writes, order, readers } = analysis;
  for (let access = 0; access < accesses.length; access++) {
    const row = accesses.row[access]!;
    const write = accesses.write[access]!;
    if (write === NONE || writes.isCommitted[row] === 0) continue;
    const read = accesses.read[access]!;
    const initial = writes.initialOf(accesses.key[access]!);
    if (readers.start[initial + 1]! > readers.start[initial]!) order.add(initial, write, Reason.initial);
    if (read !== NONE && read !== initial) order.add(read, write, Reason.readFirst, row, row);
  }
  orderBySession(analysis);
  orderByRealTime(analysis);
}

function orderBySession(analysis: Analysis): void {
  const { table, accesses, writes } = analysis;
  const sessions = groupBy(table.session.view(), table.processes.length);
  /** For each key, the last access by an `ok` transaction that read or wrote a version. */
  const latest = new Int32Array(table.keys.length).fill(NONE);
  for (const row of sessions.items) {
    if (writes.isCommitted[row] === 0) continue;
    for (let access = accesses.first[row]!; access < accesses.first[row + 1]!; access++) {
      if (firstVersion(analysis, access) === NONE) continue;
      const key = accesses.key[access]!;
      const before = latest[key]!;
      if (before !== NONE && table.session.data[accesses.row[before]!] === table.session.data[row])
        follow(analysis, before, access, Reason.writtenLaterInSession, Reason.readLaterInSession);
      if (table.outcome.data[row] === Outcome.ok) latest[key] = access;
    }
  }
}

/**
 * Orders versions by real time, using a frontier for each key. The frontier holds the completed accesses whose version
 * is not yet known to precede the version of another completed access.
 */
function orderByRealTime(analysis: Analysis): void {
  const { table, accesses, writes, precedence } = analysis;
  const beginAfter = groupBy(precedence.inTime, table.length);
  const frontiers = table.keys.map((): number[] => []);

  function complete(row: number, access: number): void {
    const key = accesses.key[access]!;
    const version = lastVersion(analysis, access);
    const isSame = (other: number): boolean => lastVersion(analysis, other) === version;
    const frontier = frontiers[key]!.filter(
      (other) => accesses.row[other]! > precedence.inTime[row]! || isSame(other),
    );
    if (!frontier.some(isSame)) frontier.push(access);
    if (frontier.length > MAX_FRONTIER) frontier.shift();
    frontiers[key] = frontier;
  }

  function forEachAccess(row: number, visit: (row: number, access: number) => void): void {
    for (let access = accesses.first[row]!; access < accesses.first[row + 1]!; access++)
      if (firstVersion(analysis, access) !== NONE) visit(row, access);
  }

  function begin(_row: number, access: number): void {
    for (const before of frontiers[accesses.key[access]!]!)
      follow(analysis, before, access, Reason.writtenLater, Reason.readLater);
  }

  for (let row = 0; row < table.length; row++) {
    if (table.outcome.data[row] !== Outcome.ok) continue;
    forEachAccess(row, complete);
    for (const next of itemsOf(beginAfter, row))
      if (writes.isCommitted[next] === 1) forEachAccess(next, begin);
  }
}

function follow(analysis: Analysis, before: number, access: number, ifWritten: Reason, ifRead: Reason): void {
  const { accesses, order } = analysis;
  const earlier = lastVersion(analysis, before);
  const later = firstVersion(analysis, access);
  if (earlier === later) return;
  const reason = later === accesses.write[access] ? ifWritten : ifRead;
  order.add(earlier, later, reason, accesses.row[before], accesses.row[access]);
}

/**
 * Returns the version that an access read, or else the version that it wrote. A read of the initial version is ignored,
 * since that version precedes all others anyway.
 */
function firstVersion({ accesses, writes }: Analysis, access: number): number {
  const read = accesses.read[access]!;
  return read === NONE || writes.isInitial(read) ? accesses.write[access]! : read;
}

function lastVersion({ accesses }: Analysis, access: number): number {
  const write = accesses.write[access]!;
  return write === NONE ? accesses.read[access]! : write;
}
