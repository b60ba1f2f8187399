import { NONE } from '../transaction-table.ts';
import type { Analysis } from './analysis.ts';
import { Reason } from './version-order.ts';

/**
 * The maximum number of writers of a key with the same commit number that are ordered before the writers with the next
 * number. Without a limit, this could take quadratic time.
 */
const MAX_TIED = 16;

/**
 * Orders the versions of each key by the commit numbers of their transactions. Equal numbers imply no order.
 *
 * @returns whether every order that the numbers imply was recorded.
 */
export function orderByCommit({ table, accesses, order }: Analysis): boolean {
  const rows = [...table.commit].sort(([, a], [, b]) => (a < b ? -1 : a > b ? 1 : 0));
  /** For each key, the writes with the latest commit number so far, and the writes with the previous commit number. */
  const latest = new Map<number, { commit: number | bigint; tied: number[]; before: number[] }>();
  let isComplete = true;
  for (const [row, commit] of rows) {
    for (let access = accesses.first[row]!; access < accesses.first[row + 1]!; access++) {
      const write = accesses.write[access]!;
      if (write === NONE) continue;
      let group = latest.get(accesses.key[access]!);
      if (group === undefined || group.commit < commit) {
        group = { commit, tied: [], before: group?.tied ?? [] };
        latest.set(accesses.key[access]!, group);
      }
      for (const earlier of group.before)
        order.add(earlier, write, Reason.commitOrder, table.row.data[earlier], row);
      if (group.tied.length < MAX_TIED) group.tied.push(write);
      else isComplete = false;
    }
  }
  return isComplete;
}
