import type { FaultRecord } from './event.ts';

/**
 * The time at which the injection of a fault began. A fault is recorded only once it is in force, but it may already
 * affect the nodes while it is being injected.
 */
export function startOfInjection({
  from,
  measured,
}: Pick<FaultRecord, 'measured'> & { readonly from: number }): number {
  return Math.max(0, from - Number(measured?.['injectMs'] ?? 0) * 1e6);
}
