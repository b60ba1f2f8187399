import type { Plan } from '../../../../packages/chaos/src/seaworthy/simulation/plan.ts';
import type { Edit } from '../planting/bug.ts';
import type { PlantedBug } from './planted-bug.ts';

/** Many operations on few ordered keys, and leaders that crash, so that answers get lost. */
const BUSY: Partial<Plan> = {
  durationMs: 15_000,
  size: 3,
  spares: 0,
  clients: 2,
  operationsPerSecond: 4,
  snapshotEveryEntries: 100,
  link: { minDelayMs: 0.5, maxDelayMs: 5, loss: 0.02, duplication: 0, reordering: 0 },
  keysLoad: { clients: 10, operationsPerSecond: 80, keys: 4, bulk: 0, compaction: 0.02 },
  faults: [4_000, 8_000, 12_000].map((atMs) => ({
    type: 'crash',
    atMs,
    forMs: 400,
    nodes: ['leader'],
    survival: 1,
  })),
};
/** A leader that is cut off again and again, and is slow to notice. */
const DEPOSED: Partial<Plan> = {
  ...BUSY,
  leaseDrift: null,
  faults: [2_000, 6_000, 10_000].flatMap((atMs) => [
    { type: 'clock-rate', atMs: atMs - 10, forMs: 3_200, node: 'leader', rate: 0.2 } as const,
    { type: 'partition', atMs, forMs: 3_000, isolate: ['leader'], direction: 'both' } as const,
  ]),
};
/** Latency so high that much happens between a read and a write. */
const FAR_APART: Partial<Plan> = {
  ...BUSY,
  link: { minDelayMs: 20, maxDelayMs: 40, loss: 0, duplication: 0, reordering: 0 },
  keysLoad: { clients: 10, operationsPerSecond: 200, keys: 4, bulk: 0, compaction: 0 },
};
/** Hundreds of keys. */
const MANY: Partial<Plan> = {
  ...BUSY,
  keysLoad: { clients: 10, operationsPerSecond: 40, keys: 4, bulk: 0.1, compaction: 0 },
};

const MACHINE = 'kv-server/src/machine';
const files = {
  changes: `${MACHINE}/transactions/changes.ts`,
  draft: 'client/src/keys/draft.ts',
  leases: `${MACHINE}/leases/leases.ts`,
  lock: 'client/src/keys/lock-waiter.ts',
  machine: `${MACHINE}/kv-state-machine.ts`,
  endLeases: `${MACHINE}/end-leases.ts`,
  matcher: 'kv-server/src/service/watch/change-matcher.ts',
  order: `${MACHINE}/keys/key-order.ts`,
  ranges: `${MACHINE}/transactions/ranges.ts`,
  readSnapshot: `${MACHINE}/snapshot/read-snapshot.ts`,
  service: 'kv-server/src/service/kv-service.ts',
  store: `${MACHINE}/keys/key-value-store.ts`,
  transactions: `${MACHINE}/transactions/transactions.ts`,
  watchCall: 'client/src/connection/watch-call.ts',
  watches: 'kv-server/src/service/watch/watches.ts',
  writeSnapshot: `${MACHINE}/snapshot/write-snapshot.ts`,
} as const;

function edit(file: keyof typeof files, find: string, replace: string): Edit {
  return { file: files[file], find, replace };
}

/** Bugs that get a scripted schedule. All others are left to the generated plans. */
const SCHEDULES: Readonly<Record<string, Partial<Plan>>> = {
  'less-or-equal': BUSY,
  'page-skips-a-key': BUSY,
  'forgotten-too-far': BUSY,
  'snapshot-without-ended-leases': BUSY,
  'deletions-for-all': BUSY,
  'lock-for-all': BUSY,
  'lock-overtakes': BUSY,
  'ranges-unconfirmed': DEPOSED,
  'blind-transactions': FAR_APART,
  'out-of-order-after-a-split': MANY,
};

function bug(id: string, what: string, precedent: string, ...edits: readonly Edit[]): PlantedBug {
  const overrides = SCHEDULES[id];
  return { id, what, precedent, edits, ...(overrides && { overrides, seeds: 30 }) };
}

const TRANSACTION_BUGS: readonly PlantedBug[] = [
  bug(
    'rollback-forgets-a-lease',
    'after a refused transaction, a key no longer belongs to its lease',
    'etcd, leases and keys out of step',
    edit(
      'store',
      '        this.#count(before - 1, 1);',
      '        this.#count(before - 1, 1);\n        this.#leases.detach(records.historyAt(before - 1).lease, records.keyAt(before - 1));',
    ),
  ),
  bug(
    'half-a-transaction',
    'what a refused transaction had done before is kept',
    'MongoDB 4.2.6, aborted reads',
    edit('transactions', '      this.#store.rollback();', '      this.#store.commit();'),
  ),
  bug(
    'rollback-leaves-changes',
    'watches receive changes that were rolled back',
    'etcd 3.4, phantom watch events',
    edit('store', '      this.#journal.undo();', ''),
  ),
  bug(
    'revision-for-each-change',
    'each change of a transaction gets a revision of its own',
    'etcd, atomic events',
    edit('store', '    if (this.#undo !== null) return;', ''),
  ),
  bug(
    'empty-range-holds',
    'a comparison holds wherever there is no key',
    'etcd, Txn on absent keys',
    edit(
      'transactions',
      "    return aspect !== 'value' && isAsExpected(0 - (operand as number), relation);",
      '    return true;',
    ),
  ),
  bug(
    'less-or-equal',
    'less also holds for what is equal',
    'bounds',
    edit('transactions', 'return difference < 0;', 'return difference <= 0;'),
  ),
  bug(
    'transactions-repeated',
    'a transaction whose answer was lost is carried out again',
    'Jepsen on etcd 3.4.3 and jetcd, retried increments',
    edit(
      'machine',
      '        return command.session === 0 ?',
      "        return command.session === 0 || command.op === 'txn' ?",
    ),
  ),
  bug(
    'blind-transactions',
    'a transaction of the client library does not check whether its reads have changed',
    'lost updates',
    edit('draft', '    return { if: conditions, then: [', '    return { if: [], then: ['),
  ),
  bug(
    'ranges-unconfirmed',
    'a range is read from one server without asking the others',
    'etcd before 3.0, stale quorum reads',
    edit(
      'service',
      '(isSerializable ? this.#reads.answer(',
      '(isSerializable || this.#leads ? this.#reads.answer(',
    ),
  ),
];

const RANGE_BUGS: readonly PlantedBug[] = [
  bug(
    'page-skips-a-key',
    'the next page begins behind the first key that is left',
    'pagination',
    edit(
      'ranges',
      'store.keyAt(reverse ? last : newest) }',
      'Buffer.concat([store.keyAt(reverse ? last : newest), Buffer.alloc(reverse ? 0 : 1)]) }',
    ),
  ),
  bug(
    'out-of-order-after-a-split',
    'a key that comes right behind a split is one place off',
    'B-tree splits',
    edit('order', '        at.slot -= kept;', '        at.slot -= kept - 1;'),
  ),
  bug(
    'past-is-present',
    'a range of the past is read as it is now',
    'etcd, reads at a revision',
    edit('ranges', '  const at = revision === 0 ? NOW : revision;', '  const at = NOW;'),
  ),
  bug(
    'forgotten-too-far',
    'a compaction forgets one revision too many',
    'etcd, off by one in compaction',
    edit(
      'store',
      '    this.#since = Math.max(this.#since, revision);',
      '    this.#since = Math.max(this.#since, Math.min(this.#revision, revision + 1));',
    ),
  ),
];

const LEASE_BUGS: readonly PlantedBug[] = [
  bug(
    'renewal-ignored',
    'a lease ends when it would have without being renewed',
    'etcd, leases that expire early',
    edit('leases', '    lease.endsAt = endsAt;', '    endsAt = lease.endsAt ??= endsAt;'),
  ),
  bug(
    'lease-leaves-a-key',
    'one key of a lease stays when it ends',
    'etcd, keys left behind',
    edit(
      'endLeases',
      '    for (const key of keysOf(lease)) store.delete(key);',
      '    for (const key of keysOf(lease).slice(0, 1)) store.delete(key);',
    ),
  ),
  bug(
    'put-keeps-the-lease',
    'a key that is put without a lease keeps the one that it had',
    'etcd, IgnoreLease',
    edit(
      'store',
      '    return this.#set(key, key.length, [key, value], lease);',
      '    return this.#set(key, key.length, [key, value], lease === 0 ? null : lease);',
    ),
  ),
  bug(
    'snapshot-without-ended-leases',
    'a snapshot cannot be read where a key of the past had a lease that is over',
    'found here: no node could start again',
    edit(
      'readSnapshot',
      '  const record = recordIn(body, hasLease);',
      "  const record = recordIn(body, hasLease);\n  if (record.lease !== 0 && state.leases.get(record.lease) === undefined) throw new SnapshotError('no lease');",
    ),
  ),
  bug(
    'snapshot-without-changes',
    'a snapshot holds the keys as they are, and nothing of the past',
    'etcd, watches after a snapshot',
    edit(
      'writeSnapshot',
      '  for (const location of records.drainChanges()) {',
      '  for (const location of [...records.changes].slice(1)) {',
    ),
    edit(
      'writeSnapshot',
      'changes: records.changes.length,',
      'changes: Math.max(0, records.changes.length - 1),',
    ),
  ),
];

const WATCH_BUGS: readonly PlantedBug[] = [
  bug(
    'watch-begins-late',
    'a watch begins one revision after the one it asked for',
    'etcd 3.5, missed events',
    edit('watches', 'since === 0 ? revision + 1 : since,', 'since === 0 ? revision + 1 : since + 1,'),
  ),
  bug(
    'watch-wakes-late',
    'the first change after a scan of the journal wakes no watch',
    'lost wake-ups',
    edit('matcher', 'journal.find(seen + 1)', 'journal.find(seen + 2)'),
  ),
  bug(
    'torn-revisions',
    'a page ends in the middle of a revision',
    'etcd, atomic events',
    edit('changes', 'const PAGE_BYTES = 524_288;', 'const PAGE_BYTES = 1;'),
    edit('changes', 'end = endOf(store, revision, end);', 'end = at + 1;'),
    edit('changes', 'journal.revisionAt(end) - 1', 'journal.revisionAt(end - 1)'),
  ),
  bug(
    'progress-ahead',
    'an idle watch is sent a progress revision that was not reached',
    'etcd 3.5.5, progress notifications ahead of events',
    edit(
      'watches',
      '      waiter.since = Math.max(this.#seen + 1, waiter.since);',
      '      waiter.since = Math.max(this.#seen + 2, waiter.since);',
    ),
  ),
  bug(
    'deletions-for-all',
    'a watch that filters for puts also receives deletions',
    'etcd, event filters',
    edit(
      'changes',
      "(only === 'deletes')) continue;",
      "(only === 'deletes') && only === 'deletes') continue;",
    ),
  ),
  bug(
    'previous-is-present',
    'what a key was before is what it is now',
    'etcd, PrevKV',
    edit('changes', 'store.itemAt(journal.previousAt(at) - 1)', 'store.itemAt(location)'),
  ),
  bug(
    'watch-goes-on-late',
    'the client library leaves out a revision between two answers',
    'resumed watches',
    edit(
      'watchCall',
      '    this.#next = reply.answer.revision + 1;',
      '    this.#next = reply.answer.revision + 2;',
    ),
  ),
];

const LOCK_BUGS: readonly PlantedBug[] = [
  bug(
    'lock-for-all',
    'every waiter for a lock gets it at once',
    'Jepsen on etcd 3.4.3, locks',
    edit('lock', '?.permits ?? 1;', '?.permits ?? Infinity;'),
  ),
  bug(
    'lock-overtakes',
    'a waiter for a lock overlooks its immediate predecessor',
    'ZooKeeper recipes, wrong predecessor',
    edit('lock', 'item.createRevision < own.token;', 'item.createRevision < own.token - 5;'),
  ),
];

export const KEYS_BUGS: readonly PlantedBug[] = [
  ...TRANSACTION_BUGS,
  ...RANGE_BUGS,
  ...LEASE_BUGS,
  ...WATCH_BUGS,
  ...LOCK_BUGS,
];
