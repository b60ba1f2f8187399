import { NONE, Outcome } from '../transaction-table.ts';
import type { Analysis } from './analysis.ts';
import type { Lists } from './lists.ts';
import { Reason } from './version-order.ts';

/** Orders the appends of each key as they appear in its longest read, followed by the appends that nobody read. */
export function orderLists({ table, writes, order }: Analysis, lists: Lists): void {
  // At read uncommitted, a transaction of unknown outcome may have been rolled back even though a read saw its append.
  // The appends of `ok` transactions are therefore also ordered directly among themselves.
  const lastCommitted = Int32Array.from(table.keys, (_, key) => writes.initialOf(key));
  const lastOk = lastCommitted.slice();
  const isOk = (append: number): boolean => table.outcome.data[writes.writerOf(append)] === Outcome.ok;

  function follow(append: number, key: number, reason: Reason): void {
    const read = table.lists[lists.longest[key]!]?.read;
    const reader = read === undefined ? NONE : table.row.data[read]!;
    const writer = writes.writerOf(append);
    const committed = lastCommitted[key]!;
    const ok = lastOk[key]!;
    if (writes.writerOf(committed) !== writer) order.add(committed, append, reason, reader);
    if (ok !== committed && !writes.isInitial(ok) && writes.writerOf(ok) !== writer && isOk(append))
      order.add(ok, append, reason, reader);
  }

  lists.longest.forEach((list, key) => {
    const length = table.lists[list]?.elements.length ?? 0;
    for (let at = 0; at < length; at++) {
      const append = lists.appendAt(list, at);
      if (append === NONE || lists.position[append] !== at || writes.hasFailed(append)) continue;
      follow(append, key, Reason.listed);
      lastCommitted[key] = append;
      if (isOk(append)) lastOk[key] = append;
    }
  });
  for (let step = 0; step < table.row.length; step++) {
    if (table.isWrite.data[step] === 0 || lists.shownBy[step] !== NONE) continue;
    const previous = writes.previous[step]!;
    const isFirstUnread = previous === NONE || lists.shownBy[previous] !== NONE;
    if (isFirstUnread && writes.isCommitted[writes.writerOf(step)] === 1)
      follow(step, table.key.data[step]!, Reason.unread);
  }
}
