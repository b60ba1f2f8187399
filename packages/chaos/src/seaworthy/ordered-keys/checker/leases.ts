import type { PartResult } from '../../../runner/history/keys.ts';
import type { KeysAction, KeysPlan } from '../../../runner/history/transaction.ts';
import type { KeysViolation } from '../../../runner/verdict/keys-results.ts';
import type { ObservedRevisions } from './observed-revisions.ts';
import { nameOf, type KeysOperation } from './operations.ts';
import type { Replayed } from './replay.ts';
import type { VersionedStore } from './versioned-store.ts';

/** How far the clocks that measure lease TTLs may deviate from the time in the history. */
export interface Clocks {
  /** The factor by which a node's clock may run fast. */
  readonly rate: number;
  /** Windows of clock faults, in nanoseconds; TTLs are not checked within them. */
  readonly faults: readonly { readonly from: number; readonly to: number }[];
  /** The time of the last heal, in nanoseconds. */
  readonly healedAt: number;
}

/** An operation that granted or renewed a lease. */
interface Renewal {
  readonly lease: number;
  readonly ttlMs: number;
  readonly operation: KeysOperation;
  readonly isGrant: boolean;
}

/** How long after its TTL a lease may expire, once all faults are healed. */
const LATE_MS = 10_000;

/**
 * Checks that the keys of a lease exist for as long as the lease is renewed in time, and are deleted some time after
 * the renewals stop. Leases use log time, which never runs faster than the clocks of the nodes.
 */
export function checkLeases(
  operations: readonly KeysOperation[],
  { past, makers }: Replayed,
  observations: ObservedRevisions,
  clocks: Clocks,
  through: number,
): readonly KeysViolation[] {
  const renewals = operations.flatMap(renewalsOf);
  const violations: KeysViolation[] = [];
  const granted = new Map<number, Renewal>();
  for (const renewal of renewals.filter(({ isGrant }) => isGrant)) {
    const first = granted.get(renewal.lease);
    if (first !== undefined)
      violations.push(
        violate(
          `${nameOf(first.operation)} and ${nameOf(renewal.operation)} were both given lease ${renewal.lease}`,
          first,
          renewal,
        ),
      );
    granted.set(renewal.lease, renewal);
  }
  for (const [revision, source] of makers) {
    if (!('lease' in source)) continue;
    const seen = observations.first(revision);
    if (seen === null) continue;
    for (const renewal of renewals.filter(({ lease }) => lease === source.lease)) {
      const { began } = renewal.operation;
      const lastedMs = (seen.time - began) / 1e6;
      const hasClockFault = clocks.faults.some(({ from, to }) => from <= seen.time && to >= began);
      if (hasClockFault || lastedMs >= renewal.ttlMs / clocks.rate) continue;
      const what = `lease ${source.lease} ended at revision ${revision}, ${lastedMs.toFixed(0)} ms after ${nameOf(renewal.operation)} began`;
      violations.push(
        violate(
          `${what}, which ${renewal.isGrant ? 'was granted the lease' : 'renewed the lease'} for ${renewal.ttlMs} ms`,
          renewal,
        ),
      );
      break;
    }
  }
  return [...violations, ...findOverdue(operations, renewals, past, clocks, through)];
}

/** Keys that the last read still found although their leases should have expired long before. */
function findOverdue(
  operations: readonly KeysOperation[],
  renewals: readonly Renewal[],
  past: VersionedStore,
  { rate, healedAt }: Clocks,
  through: number,
): readonly KeysViolation[] {
  const read = operations.findLast(({ request, answer }) => {
    const isLocal = request.do === 'read' && request.isLocal === true;
    return answer?.did === 'txn' && answer.revision !== undefined && answer.revision <= through && !isLocal;
  });
  if (read?.answer?.did !== 'txn') return [];
  return past.in({}, read.answer.revision ?? 0).flatMap(({ key, lease }) => {
    const last = renewals.filter((renewal) => renewal.lease === lease).at(-1);
    if (last === undefined) return [];
    const overMs = (read.began - Math.max(last.operation.ended, healedAt)) / 1e6;
    if (overMs <= last.ttlMs * rate + LATE_MS) return [];
    const what = `${key} still existed at ${nameOf(read)}, ${(overMs / 1_000).toFixed(1)} s after ${nameOf(last.operation)}`;
    return [violate(`${what}, the last to renew its lease ${lease} for ${last.ttlMs} ms`, last)];
  });
}

function violate(sentence: string, ...renewals: readonly Renewal[]): KeysViolation {
  return { check: 'leases', sentence, operations: renewals.map(({ operation }) => operation.from) };
}

function renewalsOf(operation: KeysOperation): readonly Renewal[] {
  const { request, answer } = operation;
  if (request.do !== 'txn' || answer?.did !== 'txn') return [];
  return inPlan(request.plan, answer.succeeded, answer.results, operation);
}

function inPlan(
  plan: KeysPlan,
  succeeded: boolean,
  results: readonly PartResult[],
  operation: KeysOperation,
): readonly Renewal[] {
  const actions: readonly KeysAction[] = (succeeded ? plan.then : plan.else) ?? [];
  return actions.flatMap((action, position): readonly Renewal[] => {
    const result = results[position];
    if (result?.did === 'choose' && ('then' in action || 'else' in action))
      return inPlan(action, result.succeeded, result.results, operation);
    const isGrant = 'grant' in action;
    if (result?.did !== 'lease' || result.ttlMs === 0 || !(isGrant || 'renew' in action)) return [];
    return [{ lease: result.lease, ttlMs: result.ttlMs, operation, isGrant }];
  });
}
