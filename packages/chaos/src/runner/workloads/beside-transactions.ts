import type { Checker, ReportedResult } from '../checkers/checker.ts';
import { checkersOf } from '../checkers/checkers-of.ts';
import type { Workload } from './workload.ts';
import { workloads } from './workloads.ts';

/**
 * The transaction workload that `besides` asks for, if any. It uses few keys, so that transactions conflict even at a
 * low rate.
 */
export function besideTransactions(besides: readonly string[] = []): Workload | undefined {
  if (!besides.includes('list-append')) return undefined;
  return workloads['list-append']({ isolation: 'strict-serializable', keys: 3 });
}

export function besideCheckers(besides: readonly string[] | undefined): Checker<ReportedResult>[] {
  const workload = besideTransactions(besides);
  return workload === undefined ? [] : checkersOf(workload);
}
