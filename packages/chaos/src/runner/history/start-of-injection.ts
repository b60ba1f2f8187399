import type { FaultRecord } from './event.ts';

/** A fault is recorded once it is in force, but nodes may feel it while it is being injected. */
export function startOfInjection({
  from,
  measured,
}: Pick<FaultRecord, 'measured'> & { readonly from: number }): number {
  return Math.max(0, from - Number(measured?.['injectMs'] ?? 0) * 1e6);
}
