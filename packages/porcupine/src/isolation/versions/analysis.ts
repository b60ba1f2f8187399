import { groupBy } from '../groups.ts';
import type { Groups } from '../groups.ts';
import { NONE } from '../transaction-table.ts';
import type { TransactionTable } from '../transaction-table.ts';
import type { Accesses } from './accesses.ts';
import { Findings } from './findings.ts';
import { Lists } from './lists.ts';
import { Precedence } from './precedence.ts';
import { resolveReads } from './reads.ts';
import { VersionOrder } from './version-order.ts';
import { Writes } from './writes.ts';

/** Records which transaction read and wrote which version. All later passes work on this data. */
export interface Analysis {
  readonly table: TransactionTable;
  readonly writes: Writes;
  /** Missing for registers. */
  readonly lists: Lists | undefined;
  readonly accesses: Accesses;
  /** By version: the accesses that read it. */
  readonly readers: Groups;
  readonly precedence: Precedence;
  readonly findings: Findings;
  /** The version order. It starts empty, and later passes fill it in. */
  readonly order: VersionOrder;
}

export function analyze(table: TransactionTable): Analysis {
  const findings = new Findings();
  const writes = new Writes(table);
  const lists = table.model === 'list-append' ? new Lists(table, writes, findings) : undefined;
  const accesses = resolveReads(table, writes, lists, findings);
  findLostUpdates(accesses, writes, findings);
  const readers = groupBy(accesses.read.subarray(0, accesses.length), writes.versions);
  const precedence = new Precedence(table);
  return { table, writes, lists, accesses, readers, precedence, findings, order: new VersionOrder() };
}

/**
 * Finds pairs of transactions that read the same version of a key and both wrote that key. Each finding holds the
 * version and the two writes.
 */
function findLostUpdates(accesses: Accesses, writes: Writes, findings: Findings): void {
  const update = new Int32Array(writes.versions).fill(NONE);
  for (let access = 0; access < accesses.length; access++) {
    const version = accesses.read[access]!;
    const write = accesses.write[access]!;
    if (version === NONE || write === NONE) continue;
    if (update[version] === NONE) update[version] = write;
    else findings.add('lost-update', version, update[version], write);
  }
}
