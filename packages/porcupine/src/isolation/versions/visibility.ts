import { NONE } from '../transaction-table.ts';
import type { Analysis } from './analysis.ts';
import { Reason } from './version-order.ts';
import type { Fact } from './version-order.ts';

/** The transaction `second` read the version `earlier`, although it had to see `later`, which `first` wrote. */
export type MissedWrite = Fact;

/** How many missed writes are kept, to choose the shortest example from. */
export const MAX_MISSED = 16;

/**
 * Requires that a read returns either a write that its transaction must see, or a later write (Biswas and Enea 2019).
 * For a list, the version order is known, so the requirement can be checked directly. For a register, the requirement
 * adds a fact about the version order.
 */
export function requireVisible(
  { accesses, writes, lists, order }: Analysis,
  access: number,
  write: number,
  reason: Reason,
  missed: MissedWrite[],
): void {
  const read = accesses.read[access]!;
  if (read === NONE || read === write) return;
  const first = writes.writerOf(write);
  const second = accesses.row[access]!;
  if (!writes.isInitial(read)) {
    if (lists === undefined) return order.add(write, read, reason, first, second);
    const position = lists.position[write]!;
    if (position !== NONE && position < lists.position[read]!) return;
  }
  if (missed.length < MAX_MISSED)
    missed.push({ earlier: read, later: write, reason: Reason.initial, first, second });
}

/**
 * Checks read atomic: a transaction that reads one write of another transaction must see all writes of that
 * transaction.
 */
export function findFracturedReads(analysis: Analysis): MissedWrite[] {
  const { accesses, writes, lists, order, table } = analysis;
  const missed: MissedWrite[] = [];
  const lastReader = new Int32Array(table.length).fill(NONE);

  function see(access: number, source: number): void {
    if (access === NONE || source === NONE || accesses.write[source] === NONE) return;
    const write = accesses.write[source]!;
    requireVisible(analysis, access, write, Reason.readAfterRead, missed);
    const own = accesses.write[access]!;
    if (lists === undefined && own !== NONE && accesses.read[access] === NONE)
      order.add(write, own, Reason.writtenAfterRead, accesses.row[source], accesses.row[access]);
  }

  for (let access = 0; access < accesses.length; access++) {
    const reader = accesses.row[access]!;
    const writer = accesses.read[access] === NONE ? NONE : writes.writerOf(accesses.read[access]!);
    if (writer === NONE || lastReader[writer] === reader) continue;
    lastReader[writer] = reader;
    // Iterating over the keys of the smaller transaction bounds the time by n^1.5 (Møldrup and Pavlogiannis 2025,
    // AWDIT).
    if (accesses.countOf(writer) < accesses.countOf(reader)) {
      for (let source = accesses.first[writer]!; source < accesses.first[writer + 1]!; source++)
        see(accesses.find(reader, accesses.key[source]!), source);
    } else {
      for (let own = accesses.first[reader]!; own < accesses.first[reader + 1]!; own++)
        see(own, accesses.find(writer, accesses.key[own]!));
    }
  }
  return missed;
}
