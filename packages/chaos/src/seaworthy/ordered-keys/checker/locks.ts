import type { Item } from '../../../runner/history/keys.ts';
import type { KeysViolation } from '../../../runner/verdict/keys-results.ts';
import { nameOf, type KeysOperation } from './operations.ts';
import { LaterWrites, revisionsMade } from './order.ts';
import type { Replayed } from './replay.ts';
import type { VersionedStore } from './versioned-store.ts';

interface Holder {
  readonly operation: KeysOperation;
  readonly name: string;
  readonly key: string;
  readonly token: number;
}

/**
 * Checks mutual exclusion and fencing tokens: each holder has a unique token, higher than earlier ones, and
 * acquires the lock only after all its predecessors have left. Keys under the prefix `guarded` hold the token
 * of the last holder that wrote them.
 */
export function checkLocks(
  operations: readonly KeysOperation[],
  { past, makers }: Replayed,
  through: number,
  guarded: string,
): readonly KeysViolation[] {
  const holders = operations.flatMap((operation): Holder[] => {
    const { request, answer } = operation;
    if (request.do !== 'lock' || answer?.did !== 'lock' || answer.token > through) return [];
    return [{ operation, name: request.name, key: answer.key, token: answer.token }];
  });
  const violations: KeysViolation[] = [];
  // The release or expiry of a lock reports no revision. So the only upper bound on the revision at which the lock was
  // granted comes from a later write or transaction.
  const later = new LaterWrites([
    ...revisionsMade(makers),
    ...operations.flatMap(({ from, request, answer }) =>
      request.do === 'txn' && answer?.did === 'txn' && answer.revision !== undefined
        ? [{ from, revision: answer.revision + 1 }]
        : [],
    ),
  ]);
  const tokens = new Map<number, Holder>();
  for (const holder of holders) {
    const other = tokens.get(holder.token);
    if (other !== undefined)
      violations.push(
        violate(`${describeHolder(holder)}, and so was ${nameOf(other.operation)}`, holder, other),
      );
    tokens.set(holder.token, holder);
    const early = holders.find(
      ({ name, token, operation }) =>
        name === holder.name && operation.to < holder.operation.from && token > holder.token,
    );
    if (early !== undefined)
      violations.push(
        violate(
          `${describeHolder(holder)}, after ${nameOf(early.operation)} had held it with the higher token ${early.token}`,
          holder,
          early,
        ),
      );
    const until = later.limit(holder.operation.to);
    const before = until > through ? null : findPredecessor(past, holder, until);
    if (before === null) continue;
    const owner = holders.find(({ key }) => key === before.key);
    const who =
      owner === undefined ? `the waiter with token ${before.createRevision}` : nameOf(owner.operation);
    violations.push(
      violate(
        `${describeHolder(holder)}, while ${who} had not released it`,
        holder,
        ...(owner === undefined ? [] : [owner]),
      ),
    );
  }
  return [...violations, ...checkGuarded(past, guarded, holders)];
}

/** A waiter that was ahead of the holder in the lock's queue at every revision until the lock was granted. */
function findPredecessor(past: VersionedStore, { name, key, token }: Holder, until: number): Item | null {
  let last: Item | null = null;
  const revisions = past.between(token, until);
  for (const { revision } of revisions) {
    const line = past.in({ prefix: `${name}/` }, revision);
    const before = line.find(({ createRevision }) => createRevision < token);
    if (before === undefined && line.some((item) => item.key === key)) return null;
    last = before ?? last;
  }
  return last;
}

/** Fencing: a write conditional on holding a lock never takes effect after the write of a later holder. */
function checkGuarded(
  past: VersionedStore,
  guarded: string,
  holders: readonly Holder[],
): readonly KeysViolation[] {
  const violations: KeysViolation[] = [];
  const last = new Map<string, number>();
  for (const { revision, changes } of past.revisions)
    for (const { key, value, version } of changes) {
      if (!key.startsWith(guarded) || version === 0) continue;
      const [token, before] = [Number(value), last.get(key) ?? 0];
      last.set(key, Math.max(token, before));
      if (token >= before) continue;
      const involved = [before, token].flatMap((one) => holders.filter((holder) => holder.token === one));
      const sentence = `${key} was written by the holder of token ${token} at revision ${revision}, after a write by the holder of token ${before}`;
      violations.push(violate(sentence, ...involved));
    }
  return violations;
}

function describeHolder({ operation, name, token }: Holder): string {
  return `${nameOf(operation)} was told that it holds ${name} with token ${token}`;
}

function violate(sentence: string, ...holders: readonly Holder[]): KeysViolation {
  return { check: 'locks', sentence, operations: holders.map(({ operation }) => operation.from) };
}
